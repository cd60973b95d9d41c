#pragma once
#include <string>

namespace troupe::actors::cluster {

/// Frees enough of the store's disk reserve for a small file, even before the node has opened the reserve. The caller
/// must hold the lock of the data directory.
void free_space_for_small_file(const std::string& data_dir);

} // namespace troupe::actors::cluster
