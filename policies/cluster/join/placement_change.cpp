#include "policies/cluster/join/placement_change.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/object.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/cluster/join/placement_invariants.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

namespace {

using cluster::node_record;

api::failure rejected(std::string message) { return api::failure(api::status{409, "Conflict", std::move(message)}); }

component_set disabled_by(const node_record& node) { return node.placed ? node.placed->disabled : component_set{}; }

std::vector<node_record> replacing(std::vector<node_record> nodes, const node_record& changed) {
  for (auto& node : nodes)
    if (node.id == changed.id) node = changed;
  return nodes;
}

/// Returns the components that run on any member, and those that these need.
std::pair<component_set, component_set> supply_and_demand(const std::vector<node_record>& nodes) {
  const auto disabled = cluster::disabled_in(nodes);
  component_set supply, demand = cluster::trusted_components;
  for (const auto& node : nodes) {
    if (node.removed) continue;
    const auto running = node.components() - disabled - disabled_by(node);
    supply = supply | running;
    for (const auto& row : cluster::component_table())
      if (running.has(row.id)) demand = demand | (row.needs - disabled - disabled_by(node));
  }
  return {supply, demand};
}

/// The store and the API server must already run elsewhere, because the cluster cannot undo the change without them.
api::result<void> check_successors(const node_record& node, component_set removed, const placement_view& view) {
  for (const auto each : {component::store, component::apiserver}) {
    const auto takes_over = [&](const node_record& other) {
      const auto report = view.reports.find(other.id);
      return other.id != node.id && other.has(each) && report != view.reports.end() && report->second.running.has(each);
    };
    if (removed.has(each) && std::ranges::none_of(view.nodes, takes_over))
      return rejected(fmt::format("{0} cannot be removed from {1}, because no other reachable host runs it; wait until "
                                  "'troupe component list' shows one, or run 'troupe component add {0} --to HOST'",
                                  cluster::info_of(each).name, node.name));
  }
  return {};
}

/// A host deletes the cluster's keys with its API server. Those of an unreachable host may be lost anyway.
api::result<void> check_key_copies(const node_record& node, component_set removed, const placement_view& view) {
  if (!removed.has(component::apiserver) || !view.reports.contains(node.id)) return {};
  const auto newest = rollout_of(view.nodes).version;
  if (step_after(newest.step) == nullptr) return {}; // The last step of a rotation adds no key.
  auto others = view.nodes;
  std::erase(others, node);
  if (rollout_of(others).version == newest) return {};
  return rejected(fmt::format("apiserver cannot be removed from {}, because no other host has the newest keys yet; see "
                              "'troupe rotate status'",
                              node.name));
}

/// The --disable flag of a control-plane node applies to the cluster, so a change of trust could change its scope.
api::result<void> check_disabled_scope(const std::vector<node_record>& nodes, const node_record& changed) {
  const auto before = cluster::disabled_in(nodes), after = cluster::disabled_in(replacing(nodes, changed));
  if (const auto lost = before - after; !lost.empty())
    return rejected(fmt::format("only {0} disables {1} for the cluster, which needs a store or an API server there; "
                                "restart another control-plane node with --disable {1}, or {0} with --disable \"\"",
                                changed.name, cluster::to_text(lost)));
  if (const auto gained = after - before; !gained.empty())
    return rejected(fmt::format("as a control-plane node, {0} would disable {1} for the whole cluster; restart {0} "
                                "with --disable \"\", or a control-plane node with --disable {1}",
                                changed.name, cluster::to_text(gained)));
  return {};
}

/// Ignores the pods that 'kubectl drain --ignore-daemonsets' leaves behind, and those that no longer run.
bool needs_draining(const api::object_ptr& object) {
  const corev1::pod pod(*object);
  const auto phase = pod.status().phase();
  if (phase == "Succeeded" || phase == "Failed" || authorization::is_mirror_pod(pod)) return false;
  const auto* owner = object->controller_owner();
  return !object->deleting() && (!owner || api::string_at(*owner, {"kind"}) != "DaemonSet");
}

api::result<void> check_drained(const node_record& node, const placement_view& view) {
  const auto first = std::ranges::find_if(view.pods, needs_draining);
  if (first == view.pods.end()) return {};
  return rejected(fmt::format("kubelet cannot be removed from {0}, which still has {1} pod(s) such as {2}/{3}; run "
                              "'kubectl drain {0} --ignore-daemonsets' first",
                              node.name, std::ranges::count_if(view.pods, needs_draining), (*first)->ns(),
                              (*first)->name()));
}

api::result<void> check_addition(const node_record& node, component_set added, const placement_view& view) {
  if (added.empty()) return {};
  if (!view.reports.contains(node.id))
    return rejected(fmt::format("{} is unreachable; start troupe there, or choose another host", node.name));
  if (node.leaving != 0) return rejected(fmt::format("{} is leaving the store; try again later", node.name));
  return {};
}

} // namespace

std::string encode(const placement_change& change) {
  api::json::object out{
      {"node", change.node}, {"add", component_names(change.add)}, {"remove", component_names(change.remove)}};
  for (const auto& [host, moved] : change.sources)
    api::set_at(out, {"sources", host}, component_names(moved));
  return api::json::serialize(out);
}

error_or<placement_change> decode_placement_change(std::string_view text) {
  const auto body = documents::read_object(text);
  if (!body) return tl::make_unexpected("the body must be a JSON object: " + body.error().message());
  const auto add = parse_components_at(*body, "add"), remove = parse_components_at(*body, "remove");
  if (!add) return tl::make_unexpected(add.error());
  if (!remove) return tl::make_unexpected(remove.error());
  placement_change out{std::string(api::string_at(*body, {"node"})), *add, *remove};
  if (const auto* sources = api::object_at(*body, {"sources"}))
    for (const auto& each : *sources)
      out.sources[std::string(each.key())] = components_at(*sources, each.key());
  if (out.node.empty()) return tl::make_unexpected("node must be the name of a node");
  if ((*add | *remove).empty()) return tl::make_unexpected("add or remove must name a component");
  if (add->has_any(*remove)) return tl::make_unexpected("a component cannot be both added and removed");
  return out;
}

api::result<void> check_upgraded(const std::vector<node_record>& nodes, bool affects_workers) {
  std::vector<std::string> older;
  for (const auto& node : nodes)
    if (!node.removed && !node.placed && (node.control_plane || affects_workers)) older.push_back(node.name);
  if (older.empty()) return {};
  return rejected(fmt::format("these nodes run a release without component placement: {}; upgrade troupe there first",
                              fmt::join(older, ", ")));
}

api::result<void> check_needs(const std::vector<node_record>& nodes, const node_record& changed) {
  const auto [supply, demand] = supply_and_demand(replacing(nodes, changed));
  // A cluster that is still being assembled lacks components already. That must not block other changes.
  const auto missing = (demand - supply) & supply_and_demand(nodes).first;
  if (missing.empty()) return {};
  return rejected(fmt::format("the cluster needs {0}, and only {1} has it; run 'troupe component add {0} --to HOST' "
                              "first{2}",
                              cluster::to_text(missing), changed.name,
                              cluster::replaceable_components.has_all(missing)
                                  ? ", or replace it and restart a control-plane node with --disable"
                                  : ""));
}

api::result<node_record> plan_change(const placement_change& change, const placement_view& view) {
  const auto found =
      std::ranges::find_if(view.nodes, [&](const auto& node) { return !node.removed && node.name == change.node; });
  if (found == view.nodes.end()) return api::failure(api::not_found({"", "nodes"}, change.node));
  const auto& node = *found;
  if (!change.add.empty() && (cluster::disabled_in(view.nodes) | disabled_by(node)).has_all(change.add))
    return rejected(fmt::format("{} is disabled on {}; remove it from --disable there and on the control-plane nodes",
                                cluster::to_text(change.add), node.name));
  const auto before = node.components(), after = (before | change.add) - change.remove;
  if (after == before) return node;
  const auto added = after - before, removed = before - after;
  auto changed = node;
  changed.place(after);
  changed.encryption = changed.control_plane;
  if (removed.has(component::store)) changed.leaving = 0;
  if (removed.has(component::apiserver)) changed.etcd_url.clear();
  for (const auto& check :
       {check_upgraded({node}, true),
        check_upgraded(view.nodes, (added | removed).has_any(cluster::trusted_components)),
        check_addition(node, added, view), check_needs(view.nodes, changed), check_successors(node, removed, view),
        check_key_copies(node, removed, view), check_disabled_scope(view.nodes, changed),
        removed.has(component::kubelet) ? check_drained(node, view) : api::result<void>()})
    if (!check && !active(mutations::bug::orphaned_component)) return api::failure(check.error());
  check_cluster_change(view.nodes, replacing(view.nodes, changed));
  return changed;
}

api::json::object describe_placement(const placement_view& view, const api::json::object& leaders) {
  api::json::array items;
  api::json::object active;
  // A Lease keeps the name of a failed holder until another host takes it over.
  for (const auto& entry : leaders) {
    const auto has_failed = [&](const node_record& node) {
      return !node.removed && node.name == api::string_at(leaders, {entry.key()}) && !view.reports.contains(node.id);
    };
    if (std::ranges::none_of(view.nodes, has_failed)) active[entry.key()] = entry.value();
  }
  for (const auto& node : view.nodes) {
    if (node.removed) continue;
    const auto report = view.reports.find(node.id);
    api::json::object item{{"id", node.id},
                           {"name", node.name},
                           {"address", node.address},
                           {"apiPort", node.api_port},
                           {"components", component_names(node.components())},
                           {"disabled", component_names(disabled_by(node))},
                           {"upgraded", node.placed.has_value()},
                           {"reachable", report != view.reports.end()}};
    if (node.placed) item["generation"] = node.placed->generation;
    if (node.placed && report != view.reports.end()) {
      item["appliedGeneration"] = report->second.generation;
      item["running"] = component_names(report->second.running);
    }
    items.push_back(std::move(item));
  }
  return {{"disabled", component_names(cluster::disabled_in(view.nodes))},
          {"leaders", std::move(active)},
          {"items", std::move(items)}};
}

namespace {

struct listed_host {
  std::string name, address;
  bool reachable = false;
  component_set before{}, after{}, disabled{};
};

std::vector<listed_host> listed_hosts(const placement_change& change, const api::json::object& listing) {
  std::vector<listed_host> out;
  const auto* items = api::array_at(listing, {"items"});
  if (!items) return out;
  for (const auto& value : *items) {
    const auto* item = value.if_object();
    if (!item) continue;
    const auto name = api::string_at(*item, {"name"});
    const auto before = components_at(*item, "components");
    out.push_back({.name = std::string(name),
                   .address = std::string(api::string_at(*item, {"address"})),
                   .reachable = api::bool_at(*item, {"reachable"}),
                   .before = before,
                   .after = name == change.node ? (before | change.add) - change.remove : before,
                   .disabled = components_at(*item, "disabled") | components_at(listing, "disabled")});
  }
  return out;
}

/// Processes with the same address share a machine, and one proxy serves all pods on it.
bool lacks_proxy(const std::vector<listed_host>& hosts, const std::string& address, component_set listed_host::* when) {
  component_set present;
  for (const auto& host : hosts)
    if (host.address == address) present = present | host.*when | (host.disabled & component_set{component::proxy});
  return present.has(component::kubelet) && !present.has(component::proxy);
}

} // namespace

std::vector<std::string> placement_warnings(const placement_change& change, const api::json::object& listing) {
  std::vector<std::string> out;
  const auto hosts = listed_hosts(change, listing);
  const auto changed = std::ranges::find(hosts, change.node, &listed_host::name);
  if (changed == hosts.end()) return out;

  if (lacks_proxy(hosts, changed->address, &listed_host::after) &&
      !lacks_proxy(hosts, changed->address, &listed_host::before))
    out.push_back(fmt::format("{0} has no proxy, so its pods cannot reach Services or cluster DNS; to add one, run "
                              "'troupe component add proxy --to {0}'",
                              change.node));

  const auto stores = std::ranges::count_if(hosts, [](const auto& host) { return host.after.has(component::store); });
  if (stores == 2 && (changed->before - changed->after).has(component::store))
    out.emplace_back("the store now has two hosts and one voter, so it stops if that voter fails; for high "
                     "availability, run 'troupe component add store --to HOST'");

  std::vector<std::string> unreachable;
  for (const auto& host : hosts)
    if (!host.reachable && host.name != change.node) unreachable.push_back(host.name);
  const auto trusted = changed->before & cluster::trusted_components;
  if (!unreachable.empty() && !trusted.empty() && !changed->after.has_any(cluster::trusted_components))
    out.push_back(fmt::format("these hosts are unreachable, and find the new control plane only on their own "
                              "LAN: {0}; if one cannot reconnect, run 'troupe component add apiserver --to {1}'",
                              fmt::join(unreachable, ", "), change.node));
  return out;
}

} // namespace troupe::policies::joining
