#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/managed_fields/owners.hpp"

namespace troupe::policies::managed_fields {

/// 409 with a cause for every field that somebody else owns. Managers are named by their identifiers.
[[nodiscard]] api::status conflict_status(const conflicts& found);

} // namespace troupe::policies::managed_fields
