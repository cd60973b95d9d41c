#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct attachment_view {
  const api::object_table &volumes, &claims, &pods, &nodes, &drivers, &attachments;
};

/// Keeps the VolumeAttachments of a PersistentVolume, by which its driver knows where it has to be: one for each node
/// with a pod that uses it. A node that still has it mounted keeps it, for six minutes if the node is lost, or until
/// somebody says by the taint `node.kubernetes.io/out-of-service` that it is off. A volume for one node at a time
/// follows its pod only then. The nodes' `status.volumesAttached` says what is attached. Event: FailedAttachVolume.
[[nodiscard]] plan plan_volume_attachments(const attachment_view& view, const api::object_key& volume,
                                           api::time_point now);

/// Whether the change of a node may let its volumes go, or let others come.
[[nodiscard]] bool frees_volumes(const api::object_ptr& before, const api::object_ptr& after);

} // namespace troupe::policies::controllers
