#pragma once
#include "policies/kubelet/offline/state_file.hpp"

namespace troupe::policies::offline {

/// Applies the IP addresses and the readiness in the checkpoints to the pods, pod peers and EndpointSlices.
///
/// After a reboot, pods get new addresses, and no controller can record them. Services and network policies would
/// otherwise apply to whichever pod now has the old address.
[[nodiscard]] tables with_local_addresses(tables state);

} // namespace troupe::policies::offline
