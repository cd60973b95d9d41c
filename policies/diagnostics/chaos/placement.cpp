#include "policies/diagnostics/chaos/placement.hpp"
#include <algorithm>

namespace troupe::policies::chaos {

namespace {

using cluster::component;
using cluster::component_set;

constexpr component_set api_clients =
    cluster::placeable_components - cluster::trusted_components - component_set{component::kubelet};

std::vector<component> members_of(component_set set) {
  std::vector<component> out;
  for (const auto& row : cluster::component_table())
    if (set.has(row.id)) out.push_back(row.id);
  return out;
}

template <class T> T one_of(const std::vector<T>& all, chance& random) { return all[random.below(all.size())]; }

component_set some_of(component_set set, std::uint64_t percent, chance& random) {
  component_set out;
  for (const auto member : members_of(set))
    if (random.percent(percent)) out = out | component_set{member};
  return out;
}

component_set control_plane_host(bool first, chance& random) {
  const std::vector<component_set> cores{{component::store}, {component::apiserver}, cluster::trusted_components};
  const auto core = first ? cluster::trusted_components : one_of(cores, random);
  return random.percent(50) ? core
                            : core | some_of(cluster::placeable_components - cluster::trusted_components, 35, random);
}

component_set restricted_host(chance& random) {
  const auto dice = random.below(100);
  if (dice < 15) return {component::scheduler};
  if (dice < 40) return {one_of(members_of(api_clients), random)};
  if (dice < 65) return cluster::worker_components;
  return component_set{component::kubelet} | some_of(api_clients, 35, random);
}

std::vector<std::uint64_t> nodes_where(const layout& current, component wanted, bool present) {
  std::vector<std::uint64_t> out;
  for (std::size_t i = 0; i < current.size(); ++i)
    if (current[i].has(wanted) == present) out.push_back(i + 1);
  return out;
}

/// Whether the components may see objects of the type, be it only those that a node's pods use.
bool sees(component_set components, std::string_view type) {
  const auto listed_in = [type](std::span<const std::string_view> types) {
    return std::ranges::any_of(types, [type](auto each) { return each == "*" || each == type; });
  };
  return std::ranges::any_of(members_of(components), [&](component member) {
    const auto& row = cluster::info_of(member);
    return listed_in(row.types) || listed_in(row.pod_types) || listed_in(row.on_demand_types);
  });
}

} // namespace

layout initial_layout(const shape& nodes, std::uint64_t seed) {
  layout out;
  chance random(seed ^ 0x91ace);
  for (std::uint32_t i = 0; i < nodes.control_plane + nodes.workers; ++i) {
    const bool trusted = i < nodes.control_plane;
    if (!nodes.random_placement)
      out.push_back(cluster::components_of_roles(trusted, !trusted));
    else
      out.push_back(trusted ? control_plane_host(i == 0, random) : restricted_host(random));
  }
  if (!nodes.random_placement) return out;
  for (const auto member : members_of(cluster::placeable_components)) {
    if (!nodes_where(out, member, true).empty()) continue;
    auto& host = out[random.below(out.size())];
    host = host | component_set{member};
  }
  return out;
}

bool changes_placement(fault_kind kind) noexcept {
  return kind == fault_kind::add_component || kind == fault_kind::remove_component ||
         kind == fault_kind::move_component;
}

bool changes_placement(const scenario& s) {
  return std::ranges::any_of(s.schedule, [](const auto& f) { return changes_placement(f.what); }) ||
         std::ranges::any_of(s.random.weights, [](const auto& each) { return changes_placement(each.first); });
}

void choose_change(fault& f, const layout& current, chance& random) {
  // The components whose change restarts a process or ends a lease have the most ways to fail.
  constexpr component_set delicate{component::store, component::apiserver, component::scheduler,
                                   component::controller_manager};
  const auto chosen = one_of(members_of(random.percent(60) ? delicate : cluster::placeable_components), random);
  const auto with = nodes_where(current, chosen, true), without = nodes_where(current, chosen, false);
  f.component = chosen;
  // The cluster lets its last kubelet go once the node is drained, but the workload needs one to converge.
  const bool last_kubelet = chosen == component::kubelet && with.size() == 1;
  if (with.empty() || (last_kubelet && f.what == fault_kind::remove_component)) f.what = fault_kind::add_component;
  if (without.empty()) f.what = fault_kind::remove_component;
  f.node = one_of(f.what == fault_kind::remove_component ? with : without, random);
  f.other = f.what == fault_kind::move_component ? one_of(with, random) : 0;
}

void apply_change(const fault& f, layout& current) {
  if (!f.component) return;
  const component_set changed{*f.component};
  if (f.what != fault_kind::remove_component) current[f.node - 1] = current[f.node - 1] | changed;
  if (f.what == fault_kind::add_component || nodes_where(current, *f.component, true).size() < 2) return;
  auto& source = current[(f.what == fault_kind::move_component ? f.other : f.node) - 1];
  source = source - changed;
}

bool is_granted(component_set components, std::string_view role, bool remote) {
  if (components.has(component::apiserver)) return true;
  const auto slash = role.find('/');
  const auto kind = role.substr(0, slash);
  if (kind == "watch_cache" || kind == "informer") return sees(components, role.substr(slash + 1));
  constexpr component_set elected{component::scheduler, component::controller_manager, component::cloud_controller};
  if (kind == "full_cache") return sees(components & elected, role.substr(slash + 1));
  if (kind == "type_set") return components.has(component::controller_manager);
  if (kind == "store") return components.has(component::store);
  if (!remote) return kind != "apiserver" && kind != "references" && kind != "registrar";
  if (kind == "apiserver" || kind == "node" || kind == "fitness" || components.has(component::store)) return true;
  return kind == "kubelet" && components.has_any({component::controller_manager, component::metrics});
}

} // namespace troupe::policies::chaos
