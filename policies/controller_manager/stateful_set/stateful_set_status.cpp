#include "policies/controller_manager/stateful_set/stateful_set_status.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

bool runs_and_is_ready(const api::object& pod) noexcept {
  return corev1::pod(pod).status().phase() == "Running" && api::is_pod_ready(pod);
}

std::string_view revision_of_pod(const api::object& pod) noexcept { return label_of(pod, revision_hash_label); }

json::object stateful_status(const api::object& set, const revision_choice& revisions,
                             const std::vector<api::object_ptr>& pods, api::time_point now) {
  const auto spec = appsv1::stateful_set(set).spec();
  auto min_ready_seconds = spec.min_ready_seconds();
  auto replicas = static_cast<std::int64_t>(pods.size());
  std::int64_t ready = 0, available = 0, current = 0, updated = 0;
  for (auto& pod : pods) {
    if (runs_and_is_ready(*pod)) {
      ++ready;
      available += is_available(*pod, min_ready_seconds, now);
    }
    if (pod->deleting()) continue;
    current += revision_of_pod(*pod) == revisions.current;
    updated += revision_of_pod(*pod) == revisions.update;
  }
  auto current_revision = revisions.current;
  auto wanted = spec.replicas().value_or(1);
  const bool complete = updated == wanted && ready == wanted && replicas == wanted;
  if (complete) {
    current = updated;
    current_revision = revisions.update;
  }
  json::object status(set.status(), json::storage_ptr());
  appsv1::stateful_set_status_editor(status)
      .set_observed_generation(set.generation())
      .set_replicas(replicas)
      .set_ready_replicas(ready)
      .set_current_replicas(current)
      .set_updated_replicas(updated)
      .set_current_revision(current_revision)
      .set_update_revision(revisions.update)
      .set_collision_count(revisions.collisions)
      .set_available_replicas(available);
  const bool has_recreated = condition_reason(status, "Progressing").starts_with("Recreate");
  const auto is_outdated = [&](const auto& pod) { return revision_of_pod(*pod) != revisions.update; };
  if (spec.update_strategy().type() != "Recreate") {
    if (has_recreated) remove_condition(status, "Progressing");
  } else if (current_revision != revisions.update || std::ranges::any_of(pods, is_outdated)) {
    set_condition(status, {"Progressing", "True", "RecreateInProgress", "The pods are being recreated"}, now);
  } else if (complete && has_recreated) {
    set_condition(status, {"Progressing", "True", "RecreateComplete", "All pods are recreated and ready"}, now);
  }
  return status;
}

} // namespace troupe::policies::controllers
