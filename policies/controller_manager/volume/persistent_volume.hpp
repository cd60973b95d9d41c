#pragma once
#include "policies/controller_manager/volume/persistent_claim.hpp"

namespace troupe::policies::controllers {

/// What is to be done for a volume: its phase follows its claim; when the claim is gone, what it was reclaimed for
/// happens. A volume of the own provisioner is made on its node first, and removed there before it goes. Events:
/// ProvisioningSucceeded, ProvisioningFailed, VolumeMismatch, VolumeFailedDelete, VolumeFailedRecycle.
[[nodiscard]] plan plan_persistent_volume(const storage_view& view, const api::object_key& key);

/// Whether the node exists and its kubelet reports.
[[nodiscard]] bool is_node_ready(const api::object_ptr& node) noexcept;

// Volumes that are made for claims. The own provisioner makes a directory on the node that the scheduler has chosen:
// the volume is written first, still Pending, then its node makes the directory, then it may be bound. Who begins anew
// at any point finds the volume by the claim's uid, so that nothing is made twice or forgotten.

/// Makes the volume of an unbound claim with a class, or says who shall. Events: ExternalProvisioning,
/// ProvisioningFailed.
void provision(plan& out, const storage_view& view, const api::object_ptr& claim);

/// Plans for a volume that has the annotation of a move. Rolls back a move that is no longer renewed. After the
/// decision, makes the copy on the volume's node visible, and only then deletes the other copy. Events: VolumeMoved,
/// VolumeMoveRolledBack, VolumeMoveStuck, VolumeCopyLeft.
[[nodiscard]] plan plan_volume_move(const storage_view& view, const api::object_ptr& volume, api::time_point now);

} // namespace troupe::policies::controllers
