#pragma once
#include "policies/scheduler/devices/request.hpp"
#include <functional>

/// Unlike in Kubernetes, a request with adminAccess ignores the capacity and counters that other claims consume.
namespace troupe::policies::dra {

/// The search for one node ends after so much work; a unit is a device that is tried, or one of CEL's cost.
inline constexpr std::uint64_t search_work_max = 1'000'000;

struct target_node {
  std::string name;
  std::function<bool(corev1::node_selector)> matches;
};

struct allocations {
  std::vector<json::object> of_claims; ///< `status.allocation`, in the order of the claims
  std::int64_t preference = 0;         ///< the higher, the earlier the entries of `firstAvailable` that were met
};

struct allocation_failure {
  std::string message;
  bool selector_error = false; ///< A CEL selector or a capacity request could not be evaluated.
};

/// Free devices that the node reaches for all of the claims at once, or why there are none, in words that do not name
/// the node. The same input has the same result. Stops when `spent` has grown by `work_max`.
[[nodiscard]] tl::expected<allocations, allocation_failure> allocate(const std::vector<wanted_devices>& claims,
                                                                     const inventory& all, const target_node& node,
                                                                     std::uint64_t work_max, std::uint64_t& spent);

} // namespace troupe::policies::dra
