#pragma once
#include "actors/capacity/monitor.hpp"

namespace troupe::actors::cluster {

/// Measures this process and the disk of its store.
[[nodiscard]] std::shared_ptr<capacity::capacity_probe> local_capacity_probe(const std::string& data_dir);

// The resident memory of this process.

/// Returns the allocator's free memory to the system, including that of idle threads. It takes a few milliseconds.
void release_free_memory();

/// Returns only the pages that have been free for jemalloc's `dirty_decay_ms`. jemalloc itself checks that only while
/// threads allocate, so an idle node would keep the pages of its last burst.
void release_unused_memory();

} // namespace troupe::actors::cluster
