#include "actors/cluster/process/resident.hpp"
#include <cstddef>
#include <malloc.h>

/// jemalloc's, in programs that are linked with it (jemalloc(3)).
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* made, std::size_t size);

namespace troupe::actors::cluster {

void release_free_memory() {
  constexpr auto of_all_arenas = "arena.4096.purge";
  if (mallctl != nullptr)
    mallctl(of_all_arenas, nullptr, nullptr, nullptr, 0);
  else
    malloc_trim(0);
}

} // namespace troupe::actors::cluster
