#pragma once
#include "actors/cluster/assembly/config.hpp"
#include <string>
#include <vector>

namespace troupe::tools {

/// What `run_down` deletes from the data directory after it has stopped the node.
enum class deletion { nothing, membership, everything };

struct down_settings {
  std::string data_dir;
  deletion deletes = deletion::nothing;
  bool force = false; ///< kill containers without a grace period
  bool yes = false;   ///< do not ask for confirmation on a terminal
  std::string format = "text";
};

/// `troupe down` and `troupe node reset`: stops a node and its pods and removes its network setup.
[[nodiscard]] int run_down(const down_settings& settings);

/// `troupe status`: 0 if a node runs in the data directory, else 1.
[[nodiscard]] int run_status(const std::string& data_dir, const std::string& format);

/// Kills the pods of a stopped node and removes its mounts, cgroups and network setup; with `purge` also its images and
/// pod directories. Returns a description of each item that could not be removed.
[[nodiscard]] std::vector<std::string> clear_machine(const actors::cluster::cluster_config& config, bool purge);

} // namespace troupe::tools
