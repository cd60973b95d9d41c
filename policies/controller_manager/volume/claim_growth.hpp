#pragma once
#include "policies/controller_manager/volume/persistent_claim.hpp"

/// Claims that ask for more than they have. Admission has looked whether their class allows it.
namespace troupe::policies::controllers {

/// Grows the volume of a bound claim that asks for more; nothing if it does not. Events: ExternalExpanding,
/// VolumeResizeFailed.
void grow(plan& out, const storage_view& view, const api::object_ptr& claim, const api::object_ptr& volume,
          api::time_point now);

/// Takes the signs of growing from a claim's status when the volume has the size.
void settle_growth(json::object& status, const api::object& volume);

} // namespace troupe::policies::controllers
