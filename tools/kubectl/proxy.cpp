#include "net/http/server.hpp"
#include "net/http/target.hpp"
#include "policies/api/cli/proxy_route.hpp"
#include "policies/text/directory_index.hpp"
#include "policies/text/ip.hpp"
#include "tools/client/relay.hpp"
#include "tools/kubectl/verbs.hpp"
#include <csignal>
#include <unistd.h>

// `proxy` serves the API on a local port, with the user's credentials.
namespace troupe::tools::kubectl {

namespace {

void respond_with_status(const net::http::responder& to, int status) {
  to.respond(status, {{"Content-Type", "text/plain; charset=utf-8"}},
             fmt::format("{}\n", net::http::reason_phrase(status)));
}

std::string_view content_type_of(const std::string& path) {
  constexpr std::pair<std::string_view, std::string_view> types[] = {{".html", "text/html; charset=utf-8"},
                                                                     {".css", "text/css"},
                                                                     {".js", "text/javascript"},
                                                                     {".mjs", "text/javascript"},
                                                                     {".json", "application/json"},
                                                                     {".svg", "image/svg+xml"},
                                                                     {".png", "image/png"},
                                                                     {".jpg", "image/jpeg"},
                                                                     {".wasm", "application/wasm"},
                                                                     {".txt", "text/plain; charset=utf-8"}};
  for (const auto& [suffix, type] : types)
    if (path.ends_with(suffix)) return type;
  return "application/octet-stream";
}

std::string directory_page(const std::string& path) {
  words names;
  for (const auto& entry : folder_entries(path))
    names.push_back(entry.substr(entry.rfind('/') + 1) + (is_folder(entry) ? "/" : ""));
  return text::directory_index(names);
}

void serve_static_file(std::string path, const net::http::request& r, const net::http::responder& to) {
  if (is_folder(path) && !path.ends_with('/')) {
    to.respond(301, {{"Location", r.path.substr(r.path.rfind('/') + 1) + "/"}}, std::string());
    return;
  }
  if (path_exists(path + "/index.html")) path += "/index.html";
  try {
    if (is_folder(path))
      to.respond(200, {{"Content-Type", content_type_of(".html")}}, directory_page(path));
    else
      to.respond(200, {{"Content-Type", content_type_of(path)}}, read_file(path));
  } catch (const std::exception&) {
    respond_with_status(to, path_exists(path) ? 403 : 404);
  }
}

std::string clean_location(const net::http::request& r) {
  auto path = r.path;
  while (has(path, "//"))
    path = replace_all(path, "//", "/");
  return r.query.empty() ? path : path + "?" + r.query;
}

void run_proxy(session& s) {
  const proxy_router router(s.flags);
  const auto port = s.flags.integer("port", 8001);
  if (port < 0 || port > 65535) fail("--port must be between 0 and 65535");
  const auto files = s.flags.text("www");
  if (!files.empty() && !is_folder(files)) fail("--www {} is not a directory", quote(files));
  const auto upstream = s.server().transport();
  const auto user = s.server().to().user_headers();
  const auto prefix = s.flags.on("append-server-path") ? s.server().to().path : "";
  if (prefix != s.server().to().path)
    remark("Warning: the server's URL has the path {}; use --append-server-path to add it to each request\n",
           s.server().to().path);
  if (s.flags.on("disable-filter"))
    write_err("Warning: the request filter is disabled, so the proxy is open to cross-site request forgery\n");
  const auto timeout = s.request_timeout() > 0ms ? s.request_timeout() : std::chrono::milliseconds(24h);
  const auto handle = [&](net::http::request r, const net::http::responder& to) {
    if (has(r.path, "//")) { // kubectl also redirects to the clean path.
      to.respond(307, {{"Location", clean_location(r)}}, std::string());
      return;
    }
    const auto decoded = net::http::percent_decode(r.path);
    if (!decoded) return respond_with_status(to, 400);
    const auto route = router.route(r.method, r.fields.find("host"), r.path, *decoded);
    s.log(3, fmt::format("{} {} from {}", r.method, r.path, r.fields.find("host")));
    if (route.to == proxy_route::target::file)
      return serve_static_file(files + net::http::percent_decode(route.path).value_or("/"), r, to);
    if (route.to != proxy_route::target::api)
      return respond_with_status(to, route.to == proxy_route::target::forbidden ? 403 : 404);
    const bool upgrade = r.fields.has_token("connection", "upgrade");
    r.path = route.path;
    r.fields.add("X-Forwarded-For", r.peer->address);
    auto request = relayed_request(std::move(r), prefix, user);
    request.timeout = timeout;
    (upgrade ? relay_socket : relay_response)(*upstream, std::move(request), to);
  };
  net::http::server_config config;
  config.address = s.flags.text("address", config.address);
  if (config.address == "localhost") config.address = "127.0.0.1";
  config.port = static_cast<std::uint16_t>(port);
  config.limits.stream_pending_bytes_max = std::size_t{1} << 30; // A large list can arrive faster than it is read.
  std::signal(SIGPIPE, SIG_IGN);
  const auto server = net::http::server::start(config, handle);
  if (!server) throw failure(server.error().message());
  say("Starting to serve on {}\n", text::join_host_port(config.address, (*server)->port()));
  for (;;)
    ::pause();
}

} // namespace

void add_proxy(commands& to) {
  to.push_back({"proxy", "", "Serve the API on a local port, with your credentials",
                "--port=8011\n--reject-methods='POST,PUT,PATCH,DELETE'\n--www=./site --www-prefix=/site/",
                "port#proxy address#proxy api-prefix www www-prefix accept-hosts accept-paths reject-paths "
                "reject-methods disable-filter append-server-path",
                run_proxy});
}

} // namespace troupe::tools::kubectl
