#include "policies/cluster/join/placement_warnings.hpp"
#include "policies/api/object.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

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
    out.push_back(fmt::format("these hosts are unreachable, and look for the control plane only where they last saw "
                              "it: {0}; if one cannot reconnect, run 'troupe component add apiserver --to {1}'",
                              fmt::join(unreachable, ", "), change.node));
  return out;
}

} // namespace troupe::policies::joining
