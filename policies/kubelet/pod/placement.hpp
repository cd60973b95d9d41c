#pragma once
#include "policies/kubelet/pod/admission.hpp"
#include <span>

namespace troupe::policies::node {

/// Why a pod cannot stay on the node that it was created for. The scheduler never sees such a pod, so the node looks
/// itself whether it fits beside the others. Of a bound pod, only the requests are checked.
[[nodiscard]] std::optional<refusal> misplaced(const api::object_ptr& pod, const api::object_ptr& node,
                                               std::span<const api::object_ptr> others);

} // namespace troupe::policies::node
