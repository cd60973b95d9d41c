#include "policies/scheduler/devices/capacity.hpp"
#include <algorithm>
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

} // namespace troupe::policies::dra
