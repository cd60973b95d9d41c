#pragma once
#include <cstdint>

namespace troupe::policies::health {

/// Why a host that is still running should leave shared duties to other hosts.
enum class impairment : std::uint8_t {
  disk_hung,    ///< An operation on the data directory has not returned for too long.
  disk_full,    ///< The store has no room for ordinary writes.
  low_memory,   ///< The cluster's data does not fit the host's memory budget.
  restart_loop, ///< The process keeps ending unexpectedly.
  disk_stalled, ///< Syncs take too long for the store. Pods are not affected unless the disk also hangs.
  slow_network, ///< All links of a control-plane node are slow, although they carry little traffic.
};

} // namespace troupe::policies::health
