#pragma once
#include "policies/api/object.hpp"
#include "policies/api/object_table.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

inline const api::group_resource pods_type{"", "pods"};

/// When the Ready condition changed last; empty if it was never written.
[[nodiscard]] std::optional<api::time_point> ready_since(corev1::pod pod) noexcept;
/// Ready for at least `min_ready_seconds`.
[[nodiscard]] bool is_available(corev1::pod pod, std::int64_t min_ready_seconds, api::time_point now) noexcept;
/// Requeues the key for the moment when a ready pod becomes available, because no change announces that.
void requeue_when_available(plan& out, corev1::pod pod, std::int64_t min_ready_seconds, api::time_point now);
/// Whether an administrator has marked the node as shut down.
[[nodiscard]] bool is_out_of_service(corev1::node node) noexcept;

/// Sorts pods so that those come first which a controller should delete first (Kubernetes' ActivePodsWithRanks):
/// not assigned, pending, not ready, low deletion cost, many related pods on the same node, ready for a short time,
/// many restarts, young. Ages count by powers of two; equal ones are decided by uid. `related_per_node` counts the
/// active pods of related controllers on each node.
void sort_for_deletion(std::vector<api::object_ptr>& pods, const std::map<std::string, int>& related_per_node,
                       api::time_point now);

/// These steps record the events SuccessfulCreate, FailedCreate, SuccessfulDelete and FailedDelete for the owner.
[[nodiscard]] step pod_creation(const api::object_ptr& owner, json::object pod);
[[nodiscard]] step pod_deletion(const api::object_ptr& owner, const api::object& pod);

/// The objects of one namespace, without copying handles.
template <class Visit> void for_each_in(const api::object_table& table, const std::string& ns, Visit visit) {
  for (auto at = table.from(ns); at != table.end() && (*at)->ns() == ns; ++at) visit(*at);
}

} // namespace troupe::policies::controllers
