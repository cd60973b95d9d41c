#include "net/haproxy/configuration.hpp"
#include "net/certificates/digest.hpp"
#include <fmt/format.h>

namespace troupe::net::haproxy {

namespace {

namespace routes = policies::http_routes;

/// `noreuseport`: else it shares a port that is taken with whoever has it. `idle-close-on-response`: a process that is
/// replaced closes no connection on which a request may be under way.
constexpr std::string_view general_sections = R"(global
  description {digest}
  default-path config
  stats socket '{directory}/{socket}' mode 600 level admin expose-fd listeners
  chroot '{directory}/{empty}'
  user {user}
  gid 65534
  noreuseport
  fd-hard-limit 65536
  ssl-load-extra-files none
  ssl-default-bind-options ssl-min-ver TLSv1.2

defaults
  mode http
  balance roundrobin
  option idle-close-on-response
  option redispatch 1
  retries 3
  timeout connect 2s
  timeout http-request 30s
  timeout http-keep-alive 75s
  timeout client 60s
  timeout server 60s
  timeout tunnel 1h

backend not_found
  http-request return status 404 content-type text/plain string "404 page not found\n"

frontend ingress
)";

/// A request is looked up as "<host>:<path in hexadecimal>.", and the longest key that this begins with wins. A path
/// with dots for a segment would match one route and mean another to the backend.
constexpr std::string_view frontend_rules =
    R"(  http-request deny deny_status 400 if {{ path -m reg -i '(/|%2f)([.]|%2e){{1,2}}(/|%2f|$)' }}
  http-request set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)
  http-request set-var(txn.path) path,bytes(0,{path_bytes}),hex
  http-request set-var(txn.to) var(txn.host),concat(:,txn.path,.),map_beg(routes.map)
  http-request set-var(txn.to,ifnotset) 'var(txn.host),regsub(^[^.]+,*),concat(:,txn.path,.),map_beg(routes.map)'
  http-request set-var(txn.to,ifnotset) str(:),concat(,txn.path,.),map_beg(routes.map)
  http-request del-header Forwarded
  http-request set-header X-Forwarded-For %[src]
  http-request set-header X-Real-IP %[src]
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Forwarded-Port %[dst_port]
  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
  use_backend %[var(txn.to)]
  default_backend not_found
)";

std::string hexadecimal(std::string_view bytes) {
  std::string out;
  for (char c : bytes)
    out += fmt::format("{:02X}", static_cast<unsigned char>(c));
  return out;
}

std::string route_map(const routing_table& table) {
  // Routes are in the order in which they win.
  std::map<std::string, std::string> keys;
  for (auto& [what, to] : table.routes) {
    if (!what.host.empty() && !routes::is_host(what.host)) continue;
    auto key = what.host + ':' + hexadecimal(what.path), backend = backend_name(to);
    if (what.how != routes::path_match::text) keys.try_emplace(key + '.', backend);
    if (what.how == routes::path_match::segments) keys.try_emplace(key + hexadecimal("/"), backend);
    if (what.how == routes::path_match::text) keys.try_emplace(key, backend);
  }
  std::string out;
  for (auto& [key, backend] : keys)
    out += fmt::format("{} {}\n", key, backend);
  return out;
}

/// The first line is for clients that ask for no host of the list.
std::string certificate_list(const routing_table& table, configuration& to) {
  std::string first(fallback_certificate_file), rest;
  for (auto& [host, name] : table.tls_hosts) {
    auto found = table.certificates.find(name);
    if (found == table.certificates.end() || (!host.empty() && !routes::is_host(host))) continue;
    auto pem = pem_of(found->second);
    auto file = certificates::sha256(pem) + ".pem";
    to.files[file] = std::move(pem);
    if (host.empty())
      first = file;
    else
      rest += fmt::format("{} {}\n", file, host);
  }
  return first + " !*\n" + rest;
}

std::string main_text(const settings& how, const routing_table& table, std::string_view digest, bool with_servers) {
  auto out =
      fmt::format(general_sections, fmt::arg("digest", digest), fmt::arg("directory", how.directory),
                  fmt::arg("socket", socket_file), fmt::arg("empty", empty_directory), fmt::arg("user", how.user));
  if (how.http_port != 0) out += fmt::format("  bind 0.0.0.0:{}\n", how.http_port);
  if (how.https_port != 0)
    out += fmt::format("  bind 0.0.0.0:{} ssl crt-list certificates.list alpn h2,http/1.1\n", how.https_port);
  // One byte more tells a path that goes on from the longest that is matched exactly.
  out += fmt::format(frontend_rules, fmt::arg("path_bytes", routes::path_bytes_max + 1));
  for (auto& [name, backend] : table.backends) {
    out += fmt::format("\nbackend {}\n  description {}\n", backend_name(name), backend.http2 ? "HTTP/2" : "HTTP/1.1");
    if (with_servers)
      for (auto& endpoint : backend.endpoints)
        out += fmt::format("  server {}\n", server_line(endpoint, backend.http2));
  }
  return out;
}

} // namespace

std::string backend_name(std::string_view name_in_table) {
  return "b" + certificates::sha256(name_in_table).substr(0, 32);
}

std::string server_name(const policies::services::endpoint& endpoint) {
  return fmt::format("s{:08x}_{}", endpoint.address, endpoint.port);
}

std::string server_line(const policies::services::endpoint& endpoint, bool http2) {
  return fmt::format("{} {}:{}{}", server_name(endpoint), policies::services::to_text(endpoint.address), endpoint.port,
                     http2 ? " proto h2" : "");
}

std::string pem_of(const policies::http_routes::certificate& certificate) {
  return certificate.chain_pem + '\n' + certificate.key_pem + '\n';
}

configuration configure(const settings& how, const routing_table& table) {
  configuration out;
  auto map = route_map(table), list = certificate_list(table, out);
  out.digest = certificates::sha256(main_text(how, table, "", false) + map + list);
  out.files["routes.map"] = std::move(map);
  out.files["certificates.list"] = std::move(list);
  out.files[std::string(main_file)] = main_text(how, table, out.digest, true);
  return out;
}

} // namespace troupe::net::haproxy
