#pragma once

/// The resident memory of this process.
namespace troupe::actors::cluster {

/// Returns the allocator's free memory to the system, including that of idle threads. It takes a few milliseconds.
void release_free_memory();

} // namespace troupe::actors::cluster
