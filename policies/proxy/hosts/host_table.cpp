#include "policies/proxy/hosts/host_table.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/ingress/status_addresses.hpp"
#include <algorithm>

namespace troupe::policies::traffic {

namespace {

constexpr std::string_view host_lease_label = "troupe.dev/host";

component_set disabled_on(const cluster::node_record& member, component_set in_cluster) {
  return member.placed ? member.placed->disabled | in_cluster : in_cluster;
}

api::object_key lease_key(const host& owner) { return {std::string(services::host_lease_namespace), owner.name}; }

api::json::object lease_of(const host& owner) {
  api::json::object out{{"apiVersion", "coordination.k8s.io/v1"}, {"kind", "Lease"}};
  api::set_at(out, {"metadata", "namespace"}, api::json::value(services::host_lease_namespace));
  api::set_at(out, {"metadata", "name"}, api::json::value(owner.name));
  api::set_at(out, {"metadata", "labels", host_lease_label}, "true");
  api::set_at(out, {"spec", "holderIdentity"}, api::json::value(owner.name));
  return out;
}

/// What the processes of a Node's machine run.
struct machine {
  const host* own = nullptr; ///< Null for a Node with another kubelet
  component_set running;
  std::string other_ingress_ports;
};

machine machine_of(const api::object& node, const host_table& hosts, const host_reports& reports) {
  machine out;
  const auto [first, last] = hosts.by_address.equal_range(services::machine_address(node));
  for (auto at = first; at != last; ++at) {
    const auto& each = at->second;
    const bool own = each.name == node.name();
    if (own) out.own = &each;
    // The Node's Ready condition already covers its own process.
    if (own || each.live) out.running = out.running | each.running;
    if (own || !each.running.has(component::ingress)) continue;
    if (const auto ports = reports.of(each, ingress::ports_annotation); !ports.empty())
      out.other_ingress_ports.append(out.other_ingress_ports.empty() ? "" : ",").append(ports);
  }
  return out;
}

std::string_view not_served_by(corev1::node node, const machine& on, const host_table& hosts) {
  // No traffic goes to a Node object that has never had a kubelet.
  if (!on.own && (services::machine_address(node).empty() || node.status().node_info().kubelet_version().empty()))
    return {};
  const bool other_proxy = !on.own || on.own->disabled.has(component::proxy);
  if (!on.running.has(component::proxy) && !other_proxy) return services::no_services;
  if (hosts.disabled.has(component::ingress) || on.running.has_all({component::proxy, component::ingress})) return {};
  return services::no_gateways;
}

} // namespace

host_table host_table_of(const std::vector<cluster::node_record>& members, const std::set<std::uint64_t>& live) {
  host_table out{.by_address = {}, .disabled = cluster::disabled_in(members)};
  for (const auto& member : members) {
    if (member.removed) continue;
    const auto disabled = disabled_on(member, out.disabled);
    out.by_address.emplace(member.address, host{member.name, member.address, member.components() - disabled, disabled,
                                                member.placed.has_value(), live.contains(member.id)});
  }
  return out;
}

std::string_view host_reports::of(const host& reporter, std::string_view annotation) const {
  const auto object =
      reporter.running.has(component::kubelet) ? nodes.find({"", reporter.name}) : leases.find(lease_key(reporter));
  return object ? api::string_map(object->annotations())[annotation] : std::string_view();
}

bool is_host_lease(const api::object& lease) { return lease.labels().contains(host_lease_label); }

controllers::plan plan_host_leases(const host_table& hosts, const host_reports& reports) {
  controllers::batch steps;
  std::set<std::string_view> needed;
  for (const auto& [address, each] : hosts.by_address) {
    const bool has_node = each.running.has(component::kubelet);
    const bool serves = each.running.has_any({component::dns, component::ingress});
    // A kubelet takes over the Lease. A DNS server that was removed keeps it while it drains.
    if (has_node || serves || !reports.of(each, services::dns_port_annotation).empty()) needed.insert(each.name);
    if (has_node || !serves || reports.leases.find(lease_key(each))) continue;
    steps.push_back(controllers::create(leases_type, lease_of(each)));
    steps.back().exists_is_success = true;
  }
  for (const auto& lease : reports.leases.in_namespace(services::host_lease_namespace))
    if (is_host_lease(*lease) && !needed.contains(lease->name()))
      steps.push_back(controllers::remove(leases_type, *lease));
  controllers::plan out;
  out.then(std::move(steps));
  return out;
}

controllers::plan plan_node_annotations(const api::object& node, const host_table& hosts, const host_reports& reports) {
  const auto on = machine_of(node, hosts, reports);
  const std::pair<std::string_view, std::string_view> wanted[] = {
      {services::not_serving_annotation, not_served_by(node, on, hosts)},
      {services::machine_ingress_ports_annotation, on.other_ingress_ports}};
  const api::string_map present(node.annotations());
  controllers::plan out;
  if (std::ranges::all_of(wanted, [&](const auto& each) { return present[each.first] == each.second; })) return out;
  auto body = controllers::editable(node);
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  for (const auto& [key, value] : wanted) {
    if (value.empty())
      annotations.erase(key);
    else
      annotations[key] = value;
  }
  out.then(controllers::update(nodes_type, std::move(body)));
  return out;
}

api::json::array nodeless_ingress_entries(const host_table& hosts, const host_reports& reports) {
  api::json::array out;
  for (const auto& [address, each] : hosts.by_address) {
    if (!each.live || !each.running.has(component::ingress) || each.running.has(component::kubelet)) continue;
    auto entry = ingress::status_entry(address, reports.of(each, ingress::ports_annotation));
    if (!entry.is_null()) out.push_back(std::move(entry));
  }
  return out;
}

bool writes_pod_routes(const std::vector<cluster::node_record>& members, std::uint64_t id) {
  const auto self = std::ranges::find(members, id, &cluster::node_record::id);
  if (self == members.end()) return false;
  const auto in_cluster = cluster::disabled_in(members);
  const auto needs_routes = [&](const cluster::node_record& member) {
    const auto disabled = disabled_on(member, in_cluster);
    return !member.removed && !disabled.has(component::network) &&
           (member.components() - disabled).has_any({component::proxy, component::ingress});
  };
  return needs_routes(*self) && std::ranges::none_of(members, [&](const auto& other) {
           return other.address == self->address &&
                  (other.has(component::kubelet) || (other.id < id && needs_routes(other)));
         });
}

} // namespace troupe::policies::traffic
