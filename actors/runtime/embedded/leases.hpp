#pragma once
#include "actors/runtime/backend.hpp"

namespace troupe::actors::runtime {

/// Makes the lease files of the host-local IPAM plugin match the sandboxes. A lease without a sandbox would never be
/// released, and the address of a ready sandbox without a lease would be given to a second pod.
void reconcile_leases(const std::string& directory, const std::vector<sandbox_record>& sandboxes);

} // namespace troupe::actors::runtime
