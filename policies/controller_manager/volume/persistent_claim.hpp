#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <functional>

/// The persistent volume controller: claims get volumes, and volumes follow their claims.
namespace troupe::policies::controllers {

struct storage_view {
  const api::object_table &claims, &volumes, &classes, &nodes;
  bool local_storage = true; ///< If false, no new volumes are provisioned on nodes.
  /// Whether Rancher's local-path provisioner is installed. It is only called for a claim of that provisioner.
  std::function<bool()> has_local_path_provisioner = [] { return false; };
};

/// What is to be done for a claim: finds or makes its volume, binds both, and says how it stands. Events:
/// FailedBinding, WaitForFirstConsumer, VolumeMismatch, ClaimLost, ClaimMisbound, and those of `provision`.
[[nodiscard]] plan plan_persistent_claim(const storage_view& view, const api::object_key& key, api::time_point now);

// Claims that ask for more than they have. Admission has looked whether their class allows it.

/// Grows the volume of a bound claim that asks for more; nothing if it does not. Events: ExternalExpanding,
/// VolumeResizeFailed.
void grow(plan& out, const storage_view& view, const api::object_ptr& claim, const api::object_ptr& volume,
          api::time_point now);

} // namespace troupe::policies::controllers
