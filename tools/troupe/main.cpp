#include "tools/troupe/openrc.hpp"
#include "tools/troupe/subcommands.hpp"

/// jemalloc reads this before MALLOC_CONF. See docs/internals/decisions.md#jemalloc.
extern "C" {
const char* malloc_conf = "narenas_ratio:1,dirty_decay_ms:1000,tcache_nslots_small_min:8,tcache_nslots_small_max:32,"
#ifdef __aarch64__
                          // A cache holds up to two slabs of each size, and here a slab has at least 64 KiB.
                          "tcache_max:1024";
#else
                          "tcache_max:8192";
#endif
}

int main(int argc, char** argv) {
  const int status = troupe::tools::run_troupe(argc, argv);
  troupe::tools::openrc::prevent_useless_restart(status);
  return status;
}
