#pragma once
#include "actors/cluster/assembly/config.hpp"

namespace troupe::actors::cluster {

/// Returns the bytes that must stay free in a directory so that this host evicts no pods, including a margin. The
/// result is 0 if eviction does not watch that file system, or if the host runs no kubelet. Blocks briefly.
[[nodiscard]] std::uintmax_t eviction_reserve(const cluster_config& config, const std::string& existing_directory);

} // namespace troupe::actors::cluster
