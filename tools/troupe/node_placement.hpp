#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <chrono>
#include <filesystem>
#include <string>
#include <tl/expected.hpp>

/// Keeps a data directory in step with the placement that the cluster has assigned to its node.
namespace troupe::tools {

/// Returns the last known node records, or none if roster.json cannot be read.
[[nodiscard]] actors::node_list saved_roster(const std::string& data_dir);

/// Returns `config` with the placement in roster.json.
[[nodiscard]] actors::cluster::cluster_config assigned_placement(const actors::cluster::cluster_config& config);

/// Whether these components change the kernel's network or run containers.
[[nodiscard]] bool needs_root(const actors::cluster::cluster_config& config);

/// Applies the assigned placement to a stopped node and saves it: gets the credentials that it needs, and deletes the
/// credentials and pods of components that it has lost. If the new credentials are not available, the node keeps
/// its placement for now. The caller must hold the lock of the data directory.
[[nodiscard]] tl::expected<actors::cluster::cluster_config, std::string>
adopt_placement(const actors::cluster::cluster_config& saved);

/// Follows roster.json while the node runs, and saves the changes that need no restart.
class placement_watch {
public:
  explicit placement_watch(actors::cluster::cluster_config running) : running_(std::move(running)) {}

  /// Returns true once the process should restart. `requested` says that its placement actor has asked for that.
  /// New credentials are fetched first, because the cluster may need this process's store to issue them.
  [[nodiscard]] bool restart_due(bool requested);
  /// Why the assigned placement cannot be applied. Empty if nothing prevents it.
  [[nodiscard]] const std::string& obstacle() const { return obstacle_; }

private:
  actors::cluster::cluster_config running_;
  std::filesystem::file_time_type roster_time_{};
  std::string obstacle_; ///< Why a restart is postponed
  std::chrono::steady_clock::time_point next_attempt_{};
};

} // namespace troupe::tools
