#pragma once
#include "policies/api/hardening.hpp"
#include "tools/troupe/placement_client.hpp"

namespace troupe::tools {

/// Prints the objects that would break if the profile changed from `current` to `wanted` to standard error, and
/// returns their number. It sends each workload's pod through admission as a dry run, and each Ingress through the
/// proxy's translation. `denies_external_names` is the current value of that setting.
std::size_t print_broken_objects(placement_client& cluster, const policies::hardening& current,
                                 const policies::hardening& wanted, bool denies_external_names);

} // namespace troupe::tools
