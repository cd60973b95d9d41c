#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/plan.hpp"
#include <cstdint>
#include <string>
#include <vector>

/// ControllerRevisions: the templates that a stateful set or a daemon set had, so that `kubectl rollout undo` finds
/// them.
namespace troupe::policies::controllers {

inline const api::group_resource revisions_type{"apps", "controllerrevisions"};
/// The label that tells the pods of one revision from those of another.
inline constexpr std::string_view revision_hash_label = "controller-revision-hash";

/// The revisions that an owner selects and that no other controller has, oldest first.
struct revision_list {
  std::vector<api::object_ptr> all;
  batch adoptions; ///< references to write into those that nobody controls
};
[[nodiscard]] revision_list revisions_of(const claimant& who, const api::label_selector& selector,
                                         const api::object_table& revisions);

[[nodiscard]] std::int64_t number_of_revision(const api::object& revision);
/// Null where there are none.
[[nodiscard]] const json::value& data_of_revision(const api::object& revision);

/// A strategic merge patch that brings the pod template back; `kubectl rollout undo` sends it as it is.
[[nodiscard]] json::value revision_data(const json::object& pod_template);

/// The revision of a template that has none yet.
struct revision_draft {
  json::object body;           ///< its name ends with the hash
  std::int64_t collisions = 0; ///< how many other contents have had a name that it should have got
  bool is_there = false;       ///< somebody has made it already
};
/// `collisions`: those known so far. `revisions` are all of the cluster: names may be taken by those of others.
[[nodiscard]] revision_draft draft_revision(const claimant& who, const json::object& pod_template,
                                            std::string_view hash_label, std::int64_t number, std::int64_t collisions,
                                            const api::object_table& revisions,
                                            const std::vector<api::object_ptr>& pods = {});

} // namespace troupe::policies::controllers
