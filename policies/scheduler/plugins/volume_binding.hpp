#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling {

namespace volume_binding {
/// A pod goes where its volumes can be reached. Claims that wait for their first consumer get volumes there: free ones
/// that fit, or such as are made.
[[nodiscard]] plugin make();
} // namespace volume_binding

/// What a claim shall get on the node that was chosen.
struct volume_choice {
  api::object_ptr claim;
  api::object_ptr volume; ///< null: one that is to be made
};
/// The choices for all claims of the pod that have no volume yet; nothing if the node has none for one of them.
[[nodiscard]] std::optional<std::vector<volume_choice>> choose_volumes(const cycle& c, const node_info& node);

/// Whether all claims of the pod are bound, so that it may go to its node.
[[nodiscard]] bool claims_bound(const pod_info& pod, const storage_tables& tables);

} // namespace troupe::policies::scheduling
