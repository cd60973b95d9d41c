#pragma once
#include "tools/backup/snapshot.hpp"
#include <vector>

namespace CLI {
class App;
class Option;
} // namespace CLI

namespace troupe::tools::backup {

/// Adds the optional flags of a cluster restore, and returns them.
std::vector<CLI::Option*> declare_cluster_restore_flags(CLI::App& command, snapshot_settings& s);

} // namespace troupe::tools::backup
