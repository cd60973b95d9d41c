#pragma once
#include "policies/api/storage/local_volume.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::cluster {

/// The volumes of one pod must be on one node, so they move together.
struct move_group {
  std::vector<api::object_ptr> volumes{};
  error_or<> movable{}; ///< The error says why they cannot move.

  /// Whether the pod has not ended, and uses one of the volumes.
  [[nodiscard]] bool is_used_by(corev1::pod pod) const;
};

struct move_inputs {
  std::vector<api::object_ptr> volumes{}, pods{}; ///< Of the whole cluster
  api::object_ptr target{};
  bool force{}; ///< Moves the data even if its pods would not run on the target.
};

[[nodiscard]] move_group group_to_move(const api::object_ptr& volume, const move_inputs& inputs);

/// Whether another pass while the pods run is likely to shorten the downtime. `passes` has the durations so far.
[[nodiscard]] bool needs_another_pass(const std::vector<api::duration>& passes);

} // namespace troupe::policies::cluster
