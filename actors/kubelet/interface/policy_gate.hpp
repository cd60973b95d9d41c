#pragma once
#include "actors/kubelet/interface/sandbox_hook.hpp"

namespace troupe::actors::roles {

/// Responds to a `sandbox_hook_actor` request once the node enforces the NetworkPolicies that select the pod. An error
/// message means that the pod must not start yet.
[[nodiscard]] inline typed_role<kubelet::sandbox_hook_actor> policy_gate_of(const std::string& node) {
  return typed_role<kubelet::sandbox_hook_actor>("policy-gate/" + node);
}

} // namespace troupe::actors::roles
