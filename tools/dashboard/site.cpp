#include "tools/dashboard/site.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/gzip.hpp"
#include <algorithm>
#include <string>

namespace troupe::tools::dashboard {

namespace {

/// Scripts and styles from here alone: what users wrote into names, logs and annotations stays text.
constexpr std::string_view policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
                                    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

net::http::headers fields_of(const file& f) {
  // The names of assets change with their content.
  auto keep = f.name.starts_with("assets/") ? "public, max-age=31536000, immutable" : "no-cache";
  return {{"Content-Type", f.type},
          {"Cache-Control", keep},
          {"Vary", "Accept-Encoding"},
          {"Content-Security-Policy", policy},
          {"X-Content-Type-Options", "nosniff"},
          {"Referrer-Policy", "no-referrer"}};
}

void send_file(const file& f, const net::http::request& r, const net::http::responder& to) {
  constexpr std::size_t bytes_max = 16 << 20;
  auto fields = fields_of(f);
  const bool packed = r.fields.has_token("accept-encoding", "gzip");
  if (packed) fields.add("Content-Encoding", "gzip");
  to.respond(200, std::move(fields),
             packed ? std::string(f.packed) : text::gunzip(f.packed, bytes_max).value_or(std::string()));
}

} // namespace

bool serve(const net::http::request& r, const net::http::responder& to) {
  std::string_view path = r.path;
  if (!path.starts_with(site_path)) return false;
  path.remove_prefix(site_path.size());
  if (!path.empty() && path.front() != '/') return false;
  if (r.method != "GET" && r.method != "HEAD") {
    to.respond(405, {{"Allow", "GET, HEAD"}}, std::string());
    return true;
  }
  if (path.empty()) {
    to.respond(301, {{"Location", "/dashboard/"}}, std::string());
    return true;
  }
  path.remove_prefix(1);
  if (path.empty()) path = "index.html";
  auto found = std::ranges::find(files(), path, &file::name);
  if (found == files().end())
    to.respond(404, {{"Content-Type", "text/plain"}}, std::string("no such page\n"));
  else
    send_file(*found, r, to);
  return true;
}

void take_socket_token(net::http::request& r) {
  constexpr std::string_view prefix = "base64url.bearer.authorization.k8s.io.";
  auto offered = r.fields.find("sec-websocket-protocol");
  auto at = offered.find(prefix);
  if (at == offered.npos || !r.fields.has_token("upgrade", "websocket") || r.fields.contains("authorization")) return;
  offered.remove_prefix(at + prefix.size());
  if (auto token = text::decode_base64url_strict(offered.substr(0, offered.find_first_of(", "))))
    r.fields.set("Authorization", "Bearer " + *token);
}

} // namespace troupe::tools::dashboard
