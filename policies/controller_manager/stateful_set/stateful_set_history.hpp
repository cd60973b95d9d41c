#pragma once
#include "policies/controller_manager/common/controller_revisions.hpp"
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// Between which revisions a StatefulSet is.
struct revision_choice {
  std::string current;         ///< name of the one that the pods had when the last rollout was complete
  std::string update;          ///< name of the one with the present template
  json::object current_template;
  std::int64_t collisions = 0; ///< `status.collisionCount` as it shall be
  /// To write before anything else: a new revision, or a new number for an old one that the set went back to.
  batch changes;
};
/// `revisions` are all of the cluster: names may be taken by those of others.
[[nodiscard]] revision_choice choose_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                                               const api::object_table& revisions,
                                               const std::vector<api::object_ptr>& pods = {});

/// The oldest revisions that `revisionHistoryLimit` no longer covers; those in use do not count.
[[nodiscard]] batch remove_old_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                                         const std::set<std::string, std::less<>>& in_use);

} // namespace troupe::policies::controllers
