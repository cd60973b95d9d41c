#pragma once
#include "actors/capacity/monitor.hpp"

namespace troupe::actors::cluster {

/// Measures this process and the disk of its store.
[[nodiscard]] std::shared_ptr<capacity::capacity_probe> local_capacity_probe(const std::string& data_dir);

// The resident memory of this process.

/// Returns the allocator's free memory to the system, including that of idle threads. It takes a few milliseconds.
void release_free_memory();

} // namespace troupe::actors::cluster
