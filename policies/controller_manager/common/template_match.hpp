#pragma once
#include "policies/api/object.hpp"
#include "policies/framework/controller/plan.hpp"
#include <string_view>
#include <vector>

/// Matches the pod template of a workload with its revisions, which are ReplicaSets or ControllerRevisions.
///
/// Earlier releases did not roll out a change that only added or removed an empty object. A workload from such a
/// release can therefore differ from its latest revision, and an upgrade must not replace its pods. The same difference
/// must start a rollout if it is new. Only `observedGeneration` separates the two cases, and only until the next status
/// update, so the controller first records its decision on the revision.
namespace troupe::policies::controllers {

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
