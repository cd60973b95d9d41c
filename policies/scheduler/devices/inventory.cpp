#include "policies/scheduler/devices/inventory.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::dra {

namespace {

/// Access of administrators takes a device from nobody.
std::vector<std::string> devices_taken_by(resourcev1::allocation_result allocation) {
  std::vector<std::string> out;
  for (const auto result : allocation.devices().results())
    if (!result.admin_access().value_or(false))
      out.push_back(fmt::format("{}/{}/{}", result.driver(), result.pool(), result.device()));
  return out;
}

void count_devices(std::map<std::string, int>& counts, const std::vector<std::string>& ids, int by) {
  for (auto& id : ids) {
    auto& count = counts[id];
    count += by;
    if (count <= 0) counts.erase(id);
  }
}

device read_device(const std::string& pool_id, resourcev1::device spec, resourcev1::resource_slice_spec slice) {
  const auto with_nodes_of = [&](auto source) {
    return device{fmt::format("{}/{}", pool_id, spec.name()),
                  spec,
                  slice,
                  source.node_name().value_or(""),
                  source.node_selector(),
                  source.all_nodes().value_or(false)};
  };
  return slice.per_device_node_selection().value_or(false) ? with_nodes_of(spec) : with_nodes_of(slice);
}

void read_pool(const std::string& id, pool& p) {
  p.devices.clear();
  p.nodes.clear();
  std::int64_t newest = 0, found = 0, announced = 0;
  for (auto& [name, slice] : p.slices)
    newest = std::max(newest, resourcev1::resource_slice(*slice).spec().pool().generation());
  std::set<std::string_view> names;
  for (auto& [name, slice] : p.slices) {
    const resourcev1::resource_slice_spec spec = slice->spec();
    if (spec.pool().generation() != newest) continue;
    ++found;
    announced = spec.pool().resource_slice_count();
    p.nodes.emplace(spec.node_name().value_or(""));
    for (const auto each : spec.devices()) {
      names.insert(each.name());
      p.devices.push_back(read_device(id, each, spec));
    }
  }
  p.usable = found == announced && names.size() == p.devices.size();
}

} // namespace

void inventory::change(const api::group_resource& type, const api::object_ptr& before, const api::object_ptr& after) {
  auto& any = after ? *after : *before;
  if (type == claims_type) return change_claim(any.key(), after);
  if (type == classes_type) return after ? classes_.put(after) : classes_.erase(any.key());
  if (before) change_slice(*before, nullptr); // One of the same name may be of another pool.
  if (after) change_slice(*after, after);
}

void inventory::clear(const api::group_resource& type) {
  if (type == claims_type) {
    claims_.clear();
    held_.clear();
  } else if (type == classes_type) {
    classes_.clear();
  } else {
    pools_.clear();
    pools_of_.clear();
  }
}

void inventory::change_slice(const api::object& slice, const api::object_ptr& now) {
  const resourcev1::resource_slice_spec spec = slice.spec();
  auto id = fmt::format("{}/{}", spec.driver(), spec.pool().name());
  auto& p = pools_[id];
  for (auto& node : p.nodes) {
    pools_of_[node].erase(id);
    if (pools_of_[node].empty()) pools_of_.erase(node);
  }
  if (now)
    p.slices[std::string(slice.name())] = now;
  else
    p.slices.erase(std::string(slice.name()));
  read_pool(id, p);
  for (auto& node : p.nodes)
    pools_of_[node].insert(id);
  if (p.slices.empty()) pools_.erase(id);
}

void inventory::change_claim(const api::object_key& key, const api::object_ptr& now) {
  if (auto known = claims_.find(key)) count_devices(held_, devices_taken_by(allocation_of(*known)), -1);
  if (!now) return claims_.erase(key);
  claims_.put(now);
  count_devices(held_, devices_taken_by(allocation_of(*now)), 1);
}

void inventory::assume(const api::object_key& claim, resourcev1::allocation_result allocation) {
  withdraw(claim);
  count_devices(promised_, assumed_[claim] = devices_taken_by(allocation), 1);
}

void inventory::withdraw(const api::object_key& claim) {
  auto found = assumed_.find(claim);
  if (found == assumed_.end()) return;
  count_devices(promised_, found->second, -1);
  assumed_.erase(found);
}

bool inventory::is_contested(const api::object& claim) const {
  for (auto& id : devices_taken_by(allocation_of(claim)))
    if (auto found = held_.find(id); found != held_.end() && found->second > 1) return true;
  return false;
}

std::vector<const pool*> inventory::pools_for(const std::string& node) const {
  std::vector<const pool*> out;
  for (auto& name : {node, std::string()}) {
    auto found = pools_of_.find(name);
    if (found == pools_of_.end()) continue;
    for (auto& id : found->second)
      if (auto& p = pools_.at(id); !name.empty() || !p.nodes.contains(node)) out.push_back(&p);
  }
  return out;
}

} // namespace troupe::policies::dra
