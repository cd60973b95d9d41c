#pragma once
#include "policies/controller_manager/volume/persistent_claim.hpp"

namespace troupe::policies::controllers {

/// What is to be done for a volume: its phase follows its claim; when the claim is gone, what it was reclaimed for
/// happens. A volume of the own provisioner is made on its node first, and removed there before it goes. Events:
/// ProvisioningSucceeded, ProvisioningFailed, VolumeMismatch, VolumeFailedDelete, VolumeFailedRecycle.
[[nodiscard]] plan plan_persistent_volume(const storage_view& view, const api::object_key& key);

/// Whether the node exists and its kubelet reports.
[[nodiscard]] bool is_node_ready(const api::object_ptr& node) noexcept;

} // namespace troupe::policies::controllers
