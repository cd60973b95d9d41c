#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/store/member/shard_files.hpp"
#include <filesystem>
#include <map>
#include <string>
#include <tl/expected.hpp>
#include <vector>

/// A node creates state only while it is initializing: at its first start, or when it is given the store. At any
/// other start, missing state was lost. The errors of these functions say what is missing and how to recover.
namespace troupe::tools {

/// Allows the node to create state. Call it before saving the cluster.json that needs that state.
[[nodiscard]] tl::expected<void, std::string> begin_initialization(const std::string& data_dir);

/// Call it when all state exists, and before the node votes or serves. Throws a `command_error`.
void end_initialization(const std::string& data_dir);

/// Checks a data directory before a start writes to it. A join without the store may replace a lost cluster.json,
/// because the cluster recognizes the node by its key.
[[nodiscard]] tl::expected<void, std::string> check_saved_state(const std::string& data_dir,
                                                                bool joins_without_store = false);

/// Checks the replicas of the additional shards. It may open shard 0, so the caller must hold the directory's lock.
[[nodiscard]] tl::expected<void, std::string> check_saved_shards(const actors::cluster::cluster_config& config);

/// Fails if the leader has found that this node's replica of shard 0 is an old copy.
[[nodiscard]] tl::expected<void, std::string> check_store_is_current(const actors::cluster::cluster_config& config);

/// Detects the loss of state while the node runs. Its open files keep working, so nothing else fails until a restart.
class state_monitor {
public:
  explicit state_monitor(actors::cluster::cluster_config config);

  /// Describes the first lost part, or returns an empty string. Intact files are parsed again only after a change.
  [[nodiscard]] std::string lost_part();

private:
  [[nodiscard]] std::string lost_replica();
  [[nodiscard]] std::string check_replica(const std::string& path);

  actors::cluster::cluster_config config_;
  std::vector<std::filesystem::file_time_type> intact_at_;
  /// The device and inode of the lock file of each replica that this process has seen complete.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> locks_;
};

[[nodiscard]] actors::store::store_config store_settings_of(const actors::cluster::cluster_config& config);

/// Opens the replica of shard 0. Throws a `command_error`.
[[nodiscard]] std::shared_ptr<actors::store::shard_files>
open_saved_store(const actors::cluster::cluster_config& config, const actors::store::store_config& store);

/// Returns the identity that remains of a node without a readable cluster.json. The name is empty if it is unknown.
[[nodiscard]] actors::cluster::cluster_config remains_of_node(const std::string& data_dir);

} // namespace troupe::tools
