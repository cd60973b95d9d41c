#pragma once

/// What of this process is kept in memory.
namespace troupe::actors::cluster {

/// Gives free memory of the allocator back to the system. Threads that have nothing to do would keep theirs. Takes a
/// few milliseconds, any thread may run meanwhile.
void release_free_memory();

} // namespace troupe::actors::cluster
