#include "policies/controller_manager/stateful_set/stateful_set_status.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"

namespace troupe::policies::controllers {

bool runs_and_is_ready(const api::object& pod) noexcept {
  return api::string_at(pod.status(), {"phase"}) == "Running" && is_ready(pod);
}

std::string_view revision_of_pod(const api::object& pod) noexcept {
  return api::string_at(pod.labels(), {revision_hash_label});
}

json::object stateful_status(const api::object& set, const revision_choice& revisions,
                             const std::vector<api::object_ptr>& pods, api::time_point now) {
  auto min_ready_seconds = api::int_at(set.spec(), {"minReadySeconds"});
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
  auto wanted = api::int_at(set.spec(), {"replicas"}, 1);
  bool rolling = api::string_at(set.spec(), {"updateStrategy", "type"}, "RollingUpdate") == "RollingUpdate";
  if (rolling && updated == wanted && ready == wanted && replicas == wanted) {
    current = updated;
    current_revision = revisions.update;
  }
  json::object status(set.status(), json::storage_ptr());
  status["observedGeneration"] = set.generation();
  status["replicas"] = replicas;
  status["readyReplicas"] = ready;
  status["currentReplicas"] = current;
  status["updatedReplicas"] = updated;
  status["currentRevision"] = current_revision;
  status["updateRevision"] = revisions.update;
  status["collisionCount"] = revisions.collisions;
  status["availableReplicas"] = available;
  return status;
}

} // namespace troupe::policies::controllers
