#include "net/haproxy/configuration.hpp"
#include "net/certificates/digest.hpp"
#include "net/haproxy/frontends.hpp"
#include <fmt/format.h>
#include <span>
#include <utility>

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
)";

/// A path with dots for a segment would match one route and mean another to the backend.
constexpr std::string_view request_rules =
    R"(  http-request deny deny_status 400 if {{ path -m reg -i '(/|%2f)([.]|%2e){{1,2}}(/|%2f|$)' }}
  http-request set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)
  http-request set-var(txn.path) path,bytes(0,{path_bytes}),hex
  http-request del-header Forwarded
  http-request set-header X-Forwarded-For %[src]
  http-request set-header X-Real-IP %[src]
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Forwarded-Port %[dst_port]
  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
  default_backend not_found
)";

/// A request is looked up as "<host>:<path in hexadecimal>.", and the longest key that this begins with wins.
constexpr std::string_view route_lookup =
                               R"(  http-request set-var(txn.to) var(txn.host),concat(:,txn.path,.),map_beg(routes.map)
  http-request set-var(txn.to,ifnotset) 'var(txn.host),regsub(^[^.]+,*),concat(:,txn.path,.),map_beg(routes.map)'
  http-request set-var(txn.to,ifnotset) str(:),concat(,txn.path,.),map_beg(routes.map)
)",
                           route_choice = "  use_backend %[var(txn.to)]\n";

/// One byte more tells a path that goes on from the longest that is matched exactly.
std::string request_lines() { return fmt::format(request_rules, fmt::arg("path_bytes", routes::path_bytes_max + 1)); }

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

/// The name of the certificate's file, which is added; empty if the table does not have it.
std::string add_certificate(const routing_table& table, const std::string& name, configuration& to) {
  auto found = table.certificates.find(name);
  if (found == table.certificates.end()) return {};
  auto pem = pem_of(found->second);
  auto file = certificates::sha256(pem) + ".pem";
  to.files[file] = std::move(pem);
  return file;
}

struct certificate_list {
  std::string first{fallback_certificate_file}; ///< for clients that ask for no host of the list
  std::string rest;
  [[nodiscard]] std::string text() const { return first + " !*\n" + rest; }
};

/// HAProxy builds a TLS context for each line, so the hosts of a certificate share lines. A line may have 64 KiB.
certificate_list certificates_of_routes(const routing_table& table, configuration& to) {
  constexpr std::size_t hosts_per_line = 200;
  std::map<std::string, std::vector<std::string_view>> hosts_of;
  for (auto& [host, name] : table.tls_hosts)
    if (host.empty() || routes::is_host(host)) hosts_of[name].push_back(host);
  certificate_list out;
  for (auto& [name, hosts] : hosts_of) {
    const auto file = add_certificate(table, name, to);
    if (file.empty()) continue;
    if (std::erase(hosts, "") > 0) out.first = file;
    for (std::span rest(hosts); !rest.empty();) {
      const auto line = rest.first(std::min(rest.size(), hosts_per_line));
      out.rest += fmt::format("{} {}\n", file, fmt::join(line, " "));
      rest = rest.subspan(line.size());
    }
  }
  return out;
}

/// Here a wildcard stands for one label, so the widest listener also gives the certificate for all other names. Several
/// of a listener without a host are chosen by their own names.
certificate_list certificates_of(const routing_table& table, const routes::frontend& frontend, certificate_list behind,
                                 configuration& to) {
  certificate_list out{behind.first, {}};
  for (auto& [host, names, rules] : frontend.listeners) {
    bool widest = host.empty() || host.starts_with('*');
    for (auto& name : names) {
      auto file = host.empty() || routes::is_host(host) ? add_certificate(table, name, to) : std::string();
      if (file.empty()) continue;
      if (std::exchange(widest, false)) out.first = file;
      if (!host.empty() || names.size() > 1) out.rest += fmt::format("{} {}\n", file, host);
    }
  }
  out.rest += behind.rest;
  return out;
}

/// One that has taken the node's port for ingresses serves these, too, behind its own rules.
std::string frontend_section(const settings& how, const routing_table& table, std::uint16_t port,
                             const certificate_list& of_routes, configuration& to) {
  using routes::protocol;
  auto& frontend = table.frontends.at(port);
  const bool secure = frontend.speaks == protocol::https, http = secure || frontend.speaks == protocol::http;
  const bool shared = http && table.has_routes && frontend.on_node_address &&
                      frontend.public_port == (secure ? how.https_port : how.http_port);
  auto out = fmt::format("\nfrontend port{0}\n  mode {1}\n  bind 0.0.0.0:{0}", port, http ? "http" : "tcp");
  if (secure || frontend.speaks == protocol::tls_terminated) {
    auto list = certificates_of(table, frontend, shared ? of_routes : certificate_list{}, to).text();
    auto file = certificates::sha256(list) + ".list";
    to.files[file] = std::move(list);
    out += fmt::format(" ssl crt-list {}{}", file, secure ? " alpn h2,http/1.1" : "");
  }
  out += '\n';
  if (http) out += request_lines();
  if (shared) out += route_lookup;
  out += choice_lines(frontend);
  if (shared) out += route_choice;
  return out;
}

std::string frontend_sections(const settings& how, const routing_table& table, configuration& to) {
  std::string out;
  auto list = certificates_of_routes(table, to);
  to.files["certificates.list"] = list.text();
  if (table.has_routes) {
    out = "\nfrontend ingress\n";
    if (how.http_port != 0) out += fmt::format("  bind 0.0.0.0:{}\n", how.http_port);
    if (how.https_port != 0)
      out += fmt::format("  bind 0.0.0.0:{} ssl crt-list certificates.list alpn h2,http/1.1\n", how.https_port);
    out.append(request_lines()).append(route_lookup).append(route_choice);
  }
  for (auto& each : table.frontends)
    out += frontend_section(how, table, each.first, list, to);
  return out;
}

std::string main_text(const settings& how, const routing_table& table, std::string_view frontends,
                      std::string_view digest, bool with_servers) {
  auto out =
      fmt::format(general_sections, fmt::arg("digest", digest), fmt::arg("directory", how.directory),
                  fmt::arg("socket", socket_file), fmt::arg("empty", empty_directory), fmt::arg("user", how.user));
  out += frontends;
  for (auto& [name, backend] : table.backends) {
    out += fmt::format("\nbackend {}\n  description {}\n", backend_name(name), backend.http2 ? "HTTP/2" : "HTTP/1.1");
    out += treatment_lines(backend.treats);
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
  auto map = route_map(table), frontends = frontend_sections(how, table, out);
  out.digest = certificates::sha256(main_text(how, table, frontends, "", false) + map + out.files["certificates.list"]);
  out.files["routes.map"] = std::move(map);
  out.files[std::string(main_file)] = main_text(how, table, frontends, out.digest, true);
  return out;
}

} // namespace troupe::net::haproxy
