#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/controller/plan.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::controllers {

struct node_lifecycle_config {
  api::duration grace = std::chrono::seconds(50);         ///< without a sign of life
  api::duration startup_grace = std::chrono::seconds(60); ///< of a node that never reported
};

/// When the controller last saw a sign of life, by its own clock: clocks of nodes may differ.
struct node_health {
  std::optional<api::time_point> renewed;   ///< `spec.renewTime` of the lease as seen last
  std::optional<api::time_point> heartbeat; ///< `lastHeartbeatTime` of the Ready condition as seen last
  api::time_point seen;    ///< when one of them changed
  /// How long the node had been silent before the controller's first look. Clocks can differ, so this is limited to
  /// half of the grace period. It does not affect evictions.
  api::duration earlier_silence{0};
};

struct node_lifecycle_view {
  const api::object_table& nodes;
  const api::object_table& leases; ///< those of "kube-node-lease" are looked at
  const api::object_table& pods;
  node_lifecycle_config config{};
};

/// The health after a look at the node and its lease. Keep it per node and give it back the next time.
[[nodiscard]] node_health observe(const node_lifecycle_view& view, const api::object_key& key,
                                  const node_health* before, api::time_point now);

/// The taint that tells how a node is not ready: "node.kubernetes.io/not-ready" or "…/unreachable"; empty if it is, or
/// if nobody knows yet.
[[nodiscard]] std::string_view loss_taint(corev1::node_status status) noexcept;
/// Whether the node is ready and has reported in time. `plan_node_lifecycle` does not read the pods of such a node.
[[nodiscard]] bool is_healthy(const api::object& node, const node_health& health, const node_lifecycle_config& config,
                              api::time_point now);

/// Whether a taint is one of the two and evicts pods.
[[nodiscard]] bool is_loss_taint(corev1::taint taint) noexcept;
/// Whether the node has such a taint.
[[nodiscard]] bool is_given_up(corev1::node node) noexcept;

/// Events of a node that comes or goes: RegisteredNode, RemovingNode.
[[nodiscard]] event registered_event(const api::object_ptr& node);
[[nodiscard]] event removing_event(const api::object_ptr& node);

/// Judges a node: no sign of life within the grace period makes its conditions Unknown; NoSchedule taints follow the
/// conditions and `spec.unschedulable`; pods of a node that is not ready are marked not ready. Event NodeNotReady. The
/// taints that evict pods go here when the node is back, and come by `plan_node_eviction`.
[[nodiscard]] plan plan_node_lifecycle(const node_lifecycle_view& view, const api::object_key& key,
                                       const node_health& health, api::time_point now);

} // namespace troupe::policies::controllers
