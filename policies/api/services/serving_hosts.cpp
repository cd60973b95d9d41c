#include "policies/api/services/serving_hosts.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::services {

bool is_builtin_dns_slice(const api::object& slice) {
  return api::string_map(slice.labels())[slice_manager_label] == builtin_dns_manager;
}

std::string_view machine_address(corev1::node node) {
  if (node.labels().contains("troupe.dev/hollow")) return {};
  return node.status().addresses().find_if([](auto entry) { return entry.type() == "InternalIP"; }).address();
}

std::string_view secondary_address(corev1::node node) {
  std::optional<text::ip_family> primary;
  for (const auto entry : node.status().addresses()) {
    if (entry.type() != "InternalIP") continue;
    if (!primary) primary = text::family_of(entry.address());
    if (text::family_of(entry.address()) != primary) return entry.address();
  }
  return {};
}

api::object_ptr node_on_machine(const api::object_table& nodes, std::string_view address) {
  if (address.empty()) return nullptr;
  for (const auto& node : nodes)
    if (machine_address(*node) == address) return node;
  return nullptr;
}

std::set<std::uint16_t> ingress_ports_of(corev1::node node) {
  std::set<std::uint16_t> out;
  for (auto annotation : {ingress_ports_annotation, machine_ingress_ports_annotation})
    for (auto word : comma_separated(node.annotations()[annotation])) {
      auto port = text::leading_number<std::uint16_t>(word);
      if (port != 0) out.insert(port);
    }
  return out;
}

namespace {

bool is_default_node_port(std::int64_t port) { return port >= 30'000 && port <= 32'767; }

} // namespace

std::string_view fixed_port_use(bool tcp, std::int64_t port) noexcept {
  if (tcp)
    if (const auto use = host_port_use(port, std::array{cluster_dns_port}); !use.empty()) return use;
  if (!tcp && std::ranges::count(cluster_udp_ports, port) > 0) return "is in use by the cluster itself";
  // Otherwise a later node port, even a random one, would displace the Service.
  return is_default_node_port(port) ? "is reserved for node ports" : "";
}

void reserved_addresses::add_node(corev1::node node) {
  const auto kubelet_port = node.status().daemon_endpoints().kubelet_endpoint().port();
  if (kubelet_port > 0 && kubelet_port < 65536) tcp_ports.insert(static_cast<std::uint16_t>(kubelet_port));
  const auto ports = ingress_ports_of(node);
  for (const auto each : node.status().addresses())
    if (auto address = parse_address(each.address())) {
      nodes.insert(*address);
      if (!ports.empty()) ingress_ports[*address].insert(ports.begin(), ports.end());
    }
}

std::string_view reserved_addresses::conflict(const ip_address& address, bool tcp, std::uint16_t port,
                                              bool from_balancer) const {
  if (cluster_ips.contains(address)) return "is the cluster IP of a Service";
  for (auto& range : ranges)
    if (range.contains(widened(address))) return "is in the Service CIDR or the pod CIDR";
  if (!nodes.contains(address) && (from_balancer || !host.contains(address))) return {};
  if (tcp && tcp_ports.contains(port)) return "is in use by the cluster itself";
  if (auto found = ingress_ports.find(address);
      tcp && !from_balancer && found != ingress_ports.end() && found->second.contains(port))
    return "serves Ingresses";
  return fixed_port_use(tcp, port);
}

std::string_view reserved_addresses::node_port_conflict(bool tcp, std::uint16_t port) const {
  if (tcp && tcp_ports.contains(port)) return "is in use by the cluster itself";
  if (tcp && std::ranges::any_of(ingress_ports, [&](const auto& each) { return each.second.contains(port); }))
    return "serves Ingresses";
  return is_default_node_port(port) ? std::string_view() : fixed_port_use(tcp, port);
}

std::set<api::object_key> node_port_index::update(const api::object_key& key, const api::object* service) {
  service_ports next;
  if (service) {
    const auto spec = corev1::service(*service).spec();
    const bool is_exposed = spec.type() == "LoadBalancer" || !spec.external_ips().empty();
    for (const auto each : spec.ports()) {
      if (each.protocol() == "SCTP") continue;
      const bool tcp = each.protocol() != "UDP";
      if (each.node_port() != 0 && !is_default_node_port(each.node_port()))
        next.allocated.emplace(tcp, each.node_port());
      if (is_exposed) next.exposed.emplace(tcp, each.port());
    }
  }
  const auto previous = std::exchange(services_[key], next);
  if (next.allocated.empty() && next.exposed.empty()) services_.erase(key);
  for (const auto& port : previous.exposed)
    exposed_.erase(std::pair(port, key));
  for (const auto& port : next.exposed)
    exposed_.emplace(port, key);
  std::vector<port_id> changed;
  std::ranges::set_symmetric_difference(previous.allocated, next.allocated, std::back_inserter(changed));
  std::set<api::object_key> affected;
  for (const auto& port : changed) {
    if (next.allocated.contains(port))
      allocated_.insert(port);
    else
      allocated_.erase(allocated_.find(port));
    for (auto at = exposed_.lower_bound(std::pair(port, api::object_key())); at != exposed_.end() && at->first == port;
         ++at)
      affected.insert(at->second);
  }
  return affected;
}

} // namespace troupe::policies::services
