#include "policies/apiserver/routing/proxy_target.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::routing {

namespace {

api::status not_allowed() { return api::bad_request("address not allowed"); }

/// A proxy leads to pods and nodes, not to the loopback, the link or a group of hosts.
bool is_global_unicast(std::string_view ip) {
  const auto address = text::parse_ip(ip);
  if (!address || address->maps_ipv4() || *address == 0xffffffff) return false;
  return !address->loopback() && !address->link_local() && !address->unspecified() && !address->multicast();
}

api::result<std::uint16_t> port_of(const proxy_name& asked, std::uint64_t otherwise) {
  if (asked.port.empty()) return static_cast<std::uint16_t>(otherwise);
  auto port = text::parse_integer<std::uint64_t>(asked.port);
  if (port && *port > 0 && *port <= 0xffff) return static_cast<std::uint16_t>(*port);
  return api::failure(api::service_unavailable(
      fmt::format("error trying to reach service: dial tcp: {}",
                  port ? "address " + asked.port + ": invalid port" : "lookup tcp/" + asked.port + ": unknown port")));
}

std::uint64_t usual_port(const proxy_name& asked) { return asked.secure() ? 443 : 80; }

} // namespace

std::optional<proxy_name> split_proxy_name(std::string_view text) {
  std::vector<std::string> parts;
  for (;;) {
    auto colon = text.find(':');
    parts.emplace_back(text.substr(0, colon));
    if (colon == text.npos) break;
    text.remove_prefix(colon + 1);
  }
  if (parts.size() > 3) return std::nullopt;
  proxy_name out;
  if (parts.size() == 3) out.scheme = std::move(parts[0]);
  out.name = std::move(parts[parts.size() == 3 ? 1 : 0]);
  if (parts.size() > 1) out.port = std::move(parts.back());
  if (out.name.empty() || (!out.scheme.empty() && out.scheme != "http" && out.scheme != "https")) return std::nullopt;
  return out;
}

api::result<proxy_address> proxy_address_of_pod(const api::object& pod, const proxy_name& asked) {
  auto first = usual_port(asked);
  for (auto& c : api::list_at(pod.spec(), {"containers"}))
    if (auto* ports = api::array_at(c, {"ports"}); ports && !ports->empty()) {
      first = static_cast<std::uint64_t>(api::int_at(ports->front(), {"containerPort"}));
      break;
    }
  proxy_address out{std::string(api::string_at(pod.status(), {"podIP"})), 0, std::string(pod.name())};
  if (!is_global_unicast(out.ip)) return api::failure(not_allowed());
  auto port = port_of(asked, first);
  if (!port) return api::failure(port.error());
  out.port = *port;
  return out;
}

bool has_address(const api::object& pod, std::string_view ip) {
  return std::ranges::any_of(api::list_at(pod.status(), {"podIPs"}),
                             [&](auto& each) { return api::string_at(each, {"ip"}) == ip; });
}

api::result<std::string> port_name_of(const api::object& service, const proxy_name& asked) {
  auto wanted = text::parse_integer<std::uint64_t>(asked.port);
  if (!wanted) return asked.port;
  for (auto& p : api::list_at(service.spec(), {"ports"}))
    if (static_cast<std::uint64_t>(api::int_at(p, {"port"})) == *wanted)
      return std::string(api::string_at(p, {"name"}));
  return api::failure(
      api::service_unavailable(fmt::format("no service port {} found for service \"{}\"", *wanted, asked.name)));
}

std::vector<proxy_address> proxy_addresses_of(const api::object& endpoints, std::string_view port_name,
                                              std::uint64_t seed) {
  std::vector<proxy_address> out;
  for (auto& subset : api::list_at(endpoints.body(), {"subsets"})) {
    auto *ports = api::array_at(subset, {"ports"}), *addresses = api::array_at(subset, {"addresses"});
    if (!ports || !addresses) continue;
    for (auto& p : *ports) {
      if (api::string_at(p, {"name"}) != port_name) continue;
      for (auto& a : *addresses) {
        if (api::string_at(a, {"targetRef", "kind"}) != "Pod" ||
            api::string_at(a, {"targetRef", "namespace"}) != endpoints.ns())
          continue;
        out.push_back({std::string(api::string_at(a, {"ip"})), static_cast<std::uint16_t>(api::int_at(p, {"port"})),
                       std::string(api::string_at(a, {"targetRef", "name"}))});
      }
    }
  }
  if (!out.empty()) std::ranges::rotate(out, out.begin() + static_cast<std::ptrdiff_t>(seed % out.size()));
  return out;
}

api::result<proxy_address> proxy_address_of_node(const api::object& node, const proxy_name& asked) {
  proxy_address out;
  for (auto& a : api::list_at(node.status(), {"addresses"}))
    if (api::string_at(a, {"type"}) == "InternalIP" && out.ip.empty()) out.ip = api::string_at(a, {"address"});
  if (!is_global_unicast(out.ip)) return api::failure(not_allowed());
  auto port = port_of(asked, usual_port(asked));
  if (!port) return api::failure(port.error());
  out.port = *port;
  return out;
}

std::optional<kubelet_endpoint> kubelet_endpoint_of(const api::object& node) {
  const corev1::node view(node);
  const auto port = view.status().daemon_endpoints().kubelet_endpoint().port();
  if (port <= 0) return std::nullopt;
  const std::string name(node.name());
  const auto found = proxy_address_of_node(node, {"https", name, std::to_string(port)});
  if (!found) return std::nullopt;
  return kubelet_endpoint{name, found->ip, found->port, view.labels()[insecure_kubelet_label] != "true"};
}

} // namespace troupe::policies::routing
