#include "policies/proxy/gateway/served_gateway.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/proxy/gateway/entrance.hpp"
#include "policies/proxy/gateway/route_rule.hpp"
#include "policies/proxy/ingress/translation.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::gateway {

namespace {

/// In the order of `http_routes::protocol`.
constexpr std::string_view protocol_names[] = {"HTTP", "HTTPS", "TLSTerminated", "TLSPassthrough", "TCP"};

/// Names before wildcards, and longer ones first.
std::size_t host_rank(std::string_view host) { return host.size() + (host.empty() || host.starts_with('*') ? 0 : 256); }

bool goes_first(const http_routes::rule& one, const http_routes::rule& other) {
  using part = http_routes::request_match::part;
  auto rank = [](const http_routes::rule& r) {
    auto& m = r.when;
    const int path = m.path.empty() ? 0 : m.of_path == part::whole ? 3 : m.of_path == part::first_segments ? 2 : 1;
    return std::tuple(host_rank(r.host), path, m.path.size(), !m.method.empty(), m.headers.size(), m.query.size());
  };
  return rank(one) > rank(other);
}

class copy_reader {
public:
  copy_reader(const api::object& copy, const node_view& view, ingress::translation& to)
      : copy_(copy), view_(view), to_(to), lookup_(view.services, view.slices) {}
  [[nodiscard]] http_routes::listener read_listener(const json::value& listener);
  [[nodiscard]] bool has_node_address() const;

private:
  [[nodiscard]] http_routes::backend read_backend(const json::value& ref, const std::string& route);
  [[nodiscard]] std::vector<http_routes::weighted_backend>
  add_backends(const std::string& route, std::size_t place, const route_rule& rule, const json::array& refs);
  [[nodiscard]] const std::vector<http_routes::rule>& rules_of(std::string_view route);

  const api::object& copy_;
  const node_view& view_;
  ingress::translation& to_;
  std::map<std::string_view, std::vector<http_routes::rule>> rules_; ///< by route, without hosts
  ingress::service_lookup lookup_;
};

http_routes::backend copy_reader::read_backend(const json::value& ref, const std::string& route) {
  const api::object_key key{std::string(api::string_at(ref, {"namespace"})),
                            std::string(api::string_at(ref, {"name"}))};
  to_.services.insert(key);
  const auto port = lookup_.tcp_port(key, std::to_string(api::int_at(ref, {"port"})));
  if (!port) return {};
  auto backend = lookup_.backend_of(key, port, route);
  if (lookup_.exhausted(route))
    to_.problems.insert({copy_.key(), "TooManyEndpoints", fmt::format("{}: {}", route, ingress::too_many_endpoints)});
  return backend;
}

/// What cannot be served is refused: its requests must not get to another rule.
std::vector<http_routes::weighted_backend> copy_reader::add_backends(const std::string& route, std::size_t place,
                                                                     const route_rule& rule, const json::array& refs) {
  const bool grpc = route.starts_with("GRPCRoute ");
  http_routes::backend refusing;
  refusing.treats.tcp = rule.own.tcp;
  refusing.treats.refusal = grpc ? 503 : 500; // Clients of gRPC read the first as UNAVAILABLE.
  std::vector<http_routes::weighted_backend> out;
  auto add = [&](http_routes::backend backend, std::int64_t weight) {
    out.push_back({fmt::format("{} {} {}", route, place, out.size()), weight});
    to_.table.backends[out.back().name] = std::move(backend);
  };
  if (rule.complaint.empty() && rule.own.redirect) {
    add({{}, false, rule.own}, 1);
  } else if (rule.complaint.empty()) {
    for (std::size_t i = 0; i < refs.size(); ++i) {
      auto backend = refusing;
      if (api::bool_at(refs[i], {"resolved"})) {
        backend = read_backend(refs[i], route);
        backend.http2 = grpc || (backend.http2 && !rule.own.tcp);
        backend.treats = rule.of_backends[i];
      }
      if (auto weight = api::int_at(refs[i], {"weight"}, 1); weight > 0) add(std::move(backend), weight);
    }
  }
  if (out.empty()) add(refusing, 1);
  return out;
}

const std::vector<http_routes::rule>& copy_reader::rules_of(std::string_view route) {
  auto [known, fresh] = rules_.try_emplace(route);
  if (!fresh) return known->second;
  const auto kind = route.substr(0, route.find(' '));
  std::size_t place = 0;
  for (auto& written : list_at(copy_.body(), {"routes", route})) {
    auto rule = read_rule(kind, written);
    auto backends = add_backends(std::string(route), place++, rule, list_at(written, {"backendRefs"}));
    for (auto& match : rule.matches)
      known->second.push_back({{}, std::move(match), backends});
  }
  return known->second;
}

http_routes::listener copy_reader::read_listener(const json::value& listener) {
  http_routes::listener out;
  out.host = api::string_at(listener, {"hostname"});
  for (auto& secret : list_at(listener, {"certificates"})) {
    auto& name = out.certificates.emplace_back(api::string_at(secret, {"name"}));
    to_.certificate_users[name].insert(copy_.key());
    to_.table.certificates[name] = {view_.decode(api::string_at(secret, {"tls.crt"})),
                                    view_.decode(api::string_at(secret, {"tls.key"}))};
  }
  // Routes come with the oldest first, which settles ties.
  std::multiset<http_routes::rule, decltype(&goes_first)> sorted(goes_first);
  for (auto& attached : list_at(listener, {"routes"}))
    for (auto rule : rules_of(api::string_at(attached, {"route"}))) {
      rule.host = api::string_at(attached, {"host"});
      sorted.insert(std::move(rule));
    }
  out.rules.assign(sorted.begin(), sorted.end());
  return out;
}

bool copy_reader::has_node_address() const {
  if (view_.node)
    for (const auto own : corev1::node(*view_.node).status().addresses())
      for (auto& each : list_at(copy_.body(), {"balancer"}))
        if (!own.address().empty() && corev1::load_balancer_ingress(each).ip() == own.address()) return true;
  return false;
}

} // namespace

std::optional<json::object> served_copy(const resolution& resolved, const resolved_gateway& gateway) {
  std::multimap<std::size_t, const resolved_listener*, std::greater<>> by_rank;
  for (auto& listener : gateway.listeners)
    if (proxy_port(gateway, listener) != 0) by_rank.emplace(host_rank(listener.hostname), &listener);
  if (by_rank.empty()) return std::nullopt;
  json::array listeners;
  json::object routes;
  for (auto [rank, listener] : by_rank) {
    json::array certificates, attached;
    for (auto& secret : listener->certificates)
      certificates.push_back(json::object{{"name", secret->key().text()},
                                          {"tls.crt", corev1::secret(*secret).data()["tls.crt"]},
                                          {"tls.key", corev1::secret(*secret).data()["tls.key"]}});
    for (auto& [place, hosts] : listener->routes) {
      auto& route = resolved.routes[place];
      auto name = fmt::format("{} {}", route.kind.kind, route.object->key().text());
      if (!routes.contains(name)) routes[name] = route.rules;
      for (auto host : hosts)
        attached.push_back(json::object{{"route", name}, {"host", host}});
    }
    listeners.push_back(json::object{{"protocol", protocol_names[static_cast<std::size_t>(listener->speaks)]},
                                     {"port", listener->port},
                                     {"proxyPort", proxy_port(gateway, *listener)},
                                     {"hostname", listener->hostname},
                                     {"certificates", std::move(certificates)},
                                     {"routes", std::move(attached)}});
  }
  auto& object = *gateway.object;
  json::object out{{"apiVersion", object.api_version()}, {"kind", "Gateway"}};
  out["metadata"] = json::object{
      {"namespace", object.ns()}, {"name", std::string(copy_prefix).append(object.name())}, {"uid", object.uid()}};
  out["balancer"] = services::ingress_of(*gateway.service).document();
  out["listeners"] = std::move(listeners);
  out["routes"] = std::move(routes);
  return out;
}

void translate(const api::object& copy, const node_view& view, ingress::translation& to) {
  copy_reader reader(copy, view, to);
  for (auto& listener : list_at(copy.body(), {"listeners"})) {
    auto* name = std::ranges::find(protocol_names, api::string_at(listener, {"protocol"}));
    if (name == std::end(protocol_names)) continue; // Of a later release.
    const auto node_port = api::int_at(listener, {"proxyPort"});
    if (const auto use = services::host_port_use(node_port, view.own_ports); !use.empty()) {
      to.problems.insert(
          {copy.key(), "AddressReserved", fmt::format("node port {} is not served, because it {}", node_port, use)});
      continue;
    }
    auto& frontend = to.table.frontends[static_cast<std::uint16_t>(node_port)];
    frontend.speaks = static_cast<http_routes::protocol>(name - protocol_names);
    frontend.public_port = static_cast<std::uint16_t>(api::int_at(listener, {"port"}));
    frontend.on_node_address = reader.has_node_address();
    frontend.listeners.push_back(reader.read_listener(listener));
  }
}

} // namespace troupe::policies::gateway
