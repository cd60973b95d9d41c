#include "policies/scheduler/devices/inventory.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/devices/taints.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::dra {

namespace {

std::optional<api::quantity> round_to_range(const api::quantity& wanted,
                                            resourcev1::capacity_request_policy_range range) {
  auto out = range.min().value_or(api::quantity());
  if (wanted <= out) return out;
  const auto step = range.step().value_or(api::quantity());
  if (step <= api::quantity()) {
    out = wanted;
  } else {
    auto excess = wanted;
    excess -= out;
    // Whole units have the larger range, so milli units are used only for a fractional step.
    const bool whole = step == api::quantity::from_units(step.value());
    const auto size = whole ? step.value() : step.milli(), distance = whole ? excess.value() : excess.milli();
    if (distance == std::numeric_limits<std::int64_t>::max()) return std::nullopt;
    const auto below = (distance - 1) / size * size;
    out += step;
    out += whole ? api::quantity::from_units(below) : api::quantity::from_milli(below);
  }
  return out <= range.max().value_or(out) ? std::optional(out) : std::nullopt;
}

std::optional<api::quantity> round_to_policy(const api::quantity& wanted, resourcev1::capacity_request_policy policy) {
  if (policy.valid_range()) return round_to_range(wanted, policy.valid_range());
  if (policy.valid_values().empty()) return wanted;
  for (const auto value : policy.valid_values())
    if (value >= wanted) return value;
  return std::nullopt;
}

} // namespace

std::string_view short_name(std::string_view name, std::string_view driver) {
  const auto slash = name.find('/');
  return slash != name.npos && name.substr(0, slash) == driver ? name.substr(slash + 1) : name;
}

amounts capacity_of(resourcev1::device spec, std::string_view driver) {
  amounts out;
  for (const auto [name, capacity] : spec.capacity())
    out.emplace(short_name(name, driver), capacity.value());
  return out;
}

std::string_view ambiguous_capacity(api::resource_list requests, std::string_view driver) {
  for (const auto request : requests)
    if (const auto name = short_name(request.first, driver); name != request.first && requests.contains(name))
      return name;
  return {};
}

std::optional<amounts> consumed_capacity(api::resource_list requests, resourcev1::device spec,
                                         std::string_view driver) {
  amounts unmatched, out;
  for (const auto [name, amount] : requests)
    unmatched.emplace(short_name(name, driver), amount);
  for (const auto [full_name, capacity] : spec.capacity()) {
    const std::string name(short_name(full_name, driver));
    const auto policy = capacity.request_policy();
    std::optional amount = policy.default_().value_or(capacity.value());
    if (const auto request = unmatched.extract(name)) amount = round_to_policy(request.mapped(), policy);
    if (!amount || *amount > capacity.value()) return std::nullopt;
    out.emplace(name, std::max(*amount, api::quantity()));
  }
  if (!unmatched.empty()) return std::nullopt;
  return out;
}

namespace {

std::string allocated_device_id(resourcev1::device_request_allocation_result result) {
  return fmt::format("{}/{}/{}", result.driver(), result.pool(), result.device());
}

/// `sign` is 1 to add the allocation and -1 to remove it. Admin access consumes nothing.
void count_devices(std::map<std::string, device_usage>& all, resourcev1::allocation_result allocation, int sign) {
  for (const auto result : allocation.devices().results()) {
    if (result.admin_access().value_or(false)) continue;
    const auto id = allocated_device_id(result);
    auto& usage = all[id];
    (result.share_id() ? usage.shares : usage.exclusive) += sign;
    for (const auto [name, amount] : result.consumed_capacity()) {
      if (amount.negative()) continue;
      auto& total = usage.consumed[std::string(short_name(name, result.driver()))];
      sign > 0 ? total += amount : total -= amount;
    }
    if (usage.shares + usage.exclusive <= 0) all.erase(id);
  }
}

void read_counters(amounts& out, std::string_view set, api::map_view<resourcev1::counter> counters) {
  for (const auto [name, counter] : counters)
    out[fmt::format("{}/{}", set, name)] = std::max(counter.value(), api::quantity());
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
  p.counters.clear();
  std::int64_t newest = 0, found = 0, announced = 0;
  for (auto& [name, slice] : p.slices)
    newest = std::max(newest, resourcev1::resource_slice(*slice).spec().pool().generation());
  std::set<std::string_view> names, counter_sets;
  bool valid = true;
  for (auto& [name, slice] : p.slices) {
    const resourcev1::resource_slice_spec spec = slice->spec();
    if (spec.pool().generation() != newest) continue;
    ++found;
    announced = spec.pool().resource_slice_count();
    p.nodes.emplace(spec.node_name().value_or(""));
    for (const auto set : spec.shared_counters()) {
      valid &= counter_sets.insert(set.name()).second;
      read_counters(p.counters, set.name(), set.counters());
    }
    for (const auto each : spec.devices()) {
      valid &= names.insert(each.name()).second;
      p.devices.push_back(read_device(id, each, spec));
    }
  }
  for (auto& d : p.devices) {
    d.owner = &p;
    for (const auto consumption : d.spec.consumes_counters())
      read_counters(d.counters, consumption.counter_set(), consumption.counters().document());
    for (const auto& counter : d.counters)
      valid &= p.counters.contains(counter.first);
  }
  p.usable = found == announced && valid;
}

} // namespace

void inventory::change(const api::group_resource& type, const api::object_ptr& before, const api::object_ptr& after) {
  auto& any = after ? *after : *before;
  if (type == claims_type) return change_claim(any.key(), after);
  if (type == classes_type) return after ? classes_.put(after) : classes_.erase(any.key());
  if (type == taint_rules_type) {
    ++rules_version_;
    return after ? taint_rules_.put(after) : taint_rules_.erase(any.key());
  }
  if (before) change_slice(*before, nullptr); // One of the same name may be of another pool.
  if (after) change_slice(*after, after);
}

void inventory::clear(const api::group_resource& type) {
  if (type == claims_type) {
    claims_.clear();
    held_.clear();
    taken_.clear();
    timed_out_.clear();
    for (const auto& [key, allocation] : assumed_)
      count_devices(taken_, allocation, 1);
  } else if (type == taint_rules_type) {
    ++rules_version_;
    taint_rules_.clear();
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
  const auto known = claims_.find(key);
  for (auto* usage : {&held_, &taken_}) {
    if (known) count_devices(*usage, allocation_of(*known), -1);
    if (now) count_devices(*usage, allocation_of(*now), 1);
  }
  now ? claims_.put(now) : claims_.erase(key);
  if (now && allocation_of(*now))
    withdraw(key);
  else
    timed_out_.erase(key);
}

void inventory::assume(const api::object_key& claim, resourcev1::allocation_result allocation) {
  withdraw(claim);
  assumed_[claim] = allocation.document();
  count_devices(taken_, allocation, 1);
}

void inventory::withdraw(const api::object_key& claim) {
  if (const auto found = assumed_.extract(claim)) count_devices(taken_, found.mapped(), -1);
}

error_or<> inventory::check_device_binding(const api::object& claim) const {
  if (const auto failed = failed_binding_condition(claim); !failed.empty())
    return failure(fmt::format("a device of resourceclaim \"{}\" failed to bind: {}", claim.name(), failed));
  const auto pending = pending_binding_condition(claim);
  if (pending.empty() || !timed_out_.contains(claim.key())) return {};
  return failure(fmt::format("device binding timeout: resourceclaim \"{}\" still waits for {}", claim.name(), pending));
}

const device_usage& inventory::usage_of(const device& d) const {
  static const device_usage unused{};
  const auto found = taken_.find(d.id);
  return found == taken_.end() ? unused : found->second;
}

amounts inventory::counters_left(const pool& p, const usage_map& usage) {
  auto out = p.counters;
  for (const auto& d : p.devices)
    if (usage.contains(d.id))
      for (const auto& [name, amount] : d.counters)
        out[name] -= amount;
  return out;
}

const std::vector<resourcev1::device_taint>& inventory::taints_of(const device& d) const {
  if (std::exchange(d.taints_version, rules_version_) == rules_version_) return d.taints;
  d.taints.assign(d.spec.taints().begin(), d.spec.taints().end());
  for (const auto& rule : taint_rules_)
    if (rule_selects(*rule, d.slice.driver(), d.slice.pool().name(), d.spec.name()))
      d.taints.push_back(resourcev1::device_taint_rule(*rule).spec().taint());
  return d.taints;
}

std::string_view inventory::class_for(std::string_view resource) const {
  if (resource.starts_with(class_resource_prefix)) {
    const auto found = classes_.find({"", std::string(resource.substr(class_resource_prefix.size()))});
    return found ? found->name() : std::string_view();
  }
  resourcev1::device_class newest; // Among classes of the same age, the first by name wins.
  for (const auto& each : classes_) {
    const resourcev1::device_class next = *each;
    if (next.spec().extended_resource_name() != resource) continue;
    if (!newest || next.metadata().creation_timestamp() > newest.metadata().creation_timestamp()) newest = next;
  }
  return newest.name();
}

bool inventory::is_overcommitted(const device& d, const device_usage& usage) const {
  for (const auto& [name, total] : capacity_of(d.spec, d.slice.driver()))
    if (const auto used = usage.consumed.find(name); used != usage.consumed.end() && used->second > total) return true;
  if (d.counters.empty()) return false;
  auto left = counters_left(*d.owner, held_);
  return std::ranges::any_of(d.counters, [&](const auto& counter) { return left[counter.first].negative(); });
}

bool inventory::is_contested(const api::object& claim) const {
  for (const auto result : allocation_of(claim).devices().results()) {
    const auto held = held_.find(allocated_device_id(result));
    if (result.admin_access().value_or(false) || held == held_.end()) continue;
    const auto& usage = held->second;
    if (usage.exclusive > 0 && usage.exclusive + usage.shares > 1) return true;
    const auto p = pools_.find(fmt::format("{}/{}", result.driver(), result.pool()));
    if (p == pools_.end() || !p->second.usable) continue;
    const auto d = std::ranges::find(p->second.devices, held->first, &device::id);
    if (d != p->second.devices.end() && is_overcommitted(*d, usage)) return true;
  }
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
