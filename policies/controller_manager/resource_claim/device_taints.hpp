#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct device_taints_view {
  const api::object_table &pods, &claims, &slices, &rules;
  const api::object_table& evicting_slices; ///< The slices for which `has_evicting_taint` is true.
};

[[nodiscard]] bool has_evicting_taint(const api::object& slice);
/// The number of the claim's allocated devices that a DeviceTaintRule selects.
[[nodiscard]] std::size_t selected_devices(const api::object& rule, const api::object& claim);
/// Whether `plan_device_eviction` has marked the pod for deletion.
[[nodiscard]] bool is_evicted_for_device(const api::object& pod);

/// Deletes a pod once it stops tolerating a NoExecute taint of one of its devices. Events: DeviceTaintManagerEviction.
[[nodiscard]] plan plan_device_eviction(const device_taints_view& view, const api::object_key& key,
                                        api::time_point now);

/// Maintains the EvictionInProgress condition of a DeviceTaintRule that has evicted `evicted` pods so far.
[[nodiscard]] plan plan_taint_rule_status(const device_taints_view& view, const api::object_key& key,
                                          std::size_t evicted, api::time_point now);

} // namespace troupe::policies::controllers
