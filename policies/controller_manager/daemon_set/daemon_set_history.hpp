#pragma once
#include "policies/controller_manager/common/controller_revisions.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// The revisions of a DaemonSet, seen from its present template.
struct daemon_revisions {
  std::string hash;                 ///< what the pods of the present template have as a label
  std::int64_t collisions = 0;      ///< `status.collisionCount` as it shall be
  std::vector<api::object_ptr> old; ///< those of other templates, oldest first
  /// To write before anything else: a new revision, or a new number for one that the set went back to; and of several
  /// with one template, all pods go to the newest before the others are removed.
  batch changes;
};
/// `own`: oldest first; `pods`: those of the set; `revisions`: all of the cluster.
[[nodiscard]] daemon_revisions daemon_revisions_of(const api::object& set, const std::vector<api::object_ptr>& own,
                                                   const std::vector<api::object_ptr>& pods,
                                                   const api::object_table& revisions);

/// Whether its owner has another revision with this template. Somebody may look at both until the set changes for
/// another reason: that they are merged at once surprises him.
[[nodiscard]] bool is_copy(const api::object& revision, const api::object_table& revisions);

/// The oldest ones that `revisionHistoryLimit` no longer covers and no pod has.
[[nodiscard]] batch remove_old_daemon_revisions(const api::object& set, const std::vector<api::object_ptr>& old,
                                                const std::vector<api::object_ptr>& pods);

} // namespace troupe::policies::controllers
