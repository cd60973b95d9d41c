#pragma once
#include "policies/kubelet/pod/placement.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::node {

inline constexpr std::string_view preempted_reason = "Preempting";
inline constexpr std::string_view preempted_message = "Preempted in order to admit critical pod";

/// Chooses few and small pods whose requests cover the shortages of a critical pod. It takes a pod of a higher QoS
/// class only if all pods of the lower classes are not enough.
[[nodiscard]] error_or<std::vector<api::object_ptr>> pods_to_preempt(corev1::pod critical,
                                                                     std::span<const api::object_ptr> running,
                                                                     std::span<const resource_shortage> shortages);

} // namespace troupe::policies::node
