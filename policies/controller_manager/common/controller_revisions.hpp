#pragma once
#include "policies/api/object.hpp"
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/plan.hpp"
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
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

/// The label that tells the pods of one template from those of another.
inline constexpr std::string_view template_hash_label = "pod-template-hash";

/// The name suffix of a new ReplicaSet or ControllerRevision: FNV-1a over the template's canonical form (members
/// sorted, empty ones left out) and the collision count. It has Kubernetes' format, which log collectors match: the
/// digits of a 32-bit number, written with the characters 456789bcdf.
///
/// Earlier versions used a larger alphabet. If one of `pods` is labeled with that hash, it is returned instead, so that
/// recreating a deleted ReplicaSet or ControllerRevision does not replace the pod.
[[nodiscard]] std::string template_hash(const boost::json::object& pod_template, std::optional<std::int64_t> collisions,
                                        std::span<const api::object_ptr> pods = {});

/// Joins an owner's name and a hash. A long name is shortened, so that the result is a valid name.
[[nodiscard]] std::string name_with_hash(std::string_view owner, std::string_view hash);

/// Whether two templates are the same but for the hash label.
[[nodiscard]] bool same_template(const boost::json::object& a, const boost::json::object& b);

// Matches the pod template of a workload with its revisions, which are ReplicaSets or ControllerRevisions.
//
// Earlier releases did not roll out a change that only added or removed an empty object. A workload from such a
// release can therefore differ from its latest revision, and an upgrade must not replace its pods. The same difference
// must start a rollout if it is new. Only `observedGeneration` separates the two cases, and only until the next status
// update, so the controller first records its decision on the revision.

/// The digest of a template that the revision stands for in addition to its own, or "none".
inline constexpr std::string_view equivalent_template_annotation = "troupe.dev/equivalent-template";

[[nodiscard]] json::object pod_template_of(const api::object& revision);

/// Whether the pods of `revision` are up to date for `pod_template`.
[[nodiscard]] bool matches_template(const api::object& revision, const json::object& pod_template);

/// Returns the updates that annotate revisions which differ from the workload's template only in empty objects. They
/// must succeed before the controller matches templates or writes the workload's status.
[[nodiscard]] batch record_equivalent_templates(const api::object_ptr& workload, const api::group_resource& type,
                                                const std::vector<api::object_ptr>& revisions);

} // namespace troupe::policies::controllers
