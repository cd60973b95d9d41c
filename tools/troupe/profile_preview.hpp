#pragma once
#include "tools/troupe/placement_client.hpp"

namespace troupe::tools {

/// If the change turns on the hardened profile or changes its exemptions, prints the objects that would break to
/// standard error. Returns their number. `status` is the cluster's current settings.
std::size_t preview_profile(placement_client& cluster, const api::json::object& status,
                            const api::json::object& change);

} // namespace troupe::tools
