#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/framework/node_record.hpp"
#include <chrono>
#include <filesystem>

namespace troupe::tools {

/// A node's part in a key rotation. It follows the node's record in roster.json, saves the keys that the record asks
/// for, and reports their version once a new process serves with them.
class key_watch {
public:
  key_watch(actors::cluster::cluster_config config, policies::cluster::key_version running)
      : config_(std::move(config)), running_(std::move(running)) {}

  /// Returns true once new keys are saved. `serving` says whether the node is part of a working cluster. Blocks.
  [[nodiscard]] bool restart_due(bool serving);
  /// Why the node cannot take its next step in a rotation. Empty if nothing prevents it.
  [[nodiscard]] const std::string& obstacle() const { return last_error_; }

private:
  actors::cluster::cluster_config config_;
  policies::cluster::key_version running_;
  policies::cluster::key_status recorded_;
  std::filesystem::file_time_type roster_time_;
  std::chrono::steady_clock::time_point next_attempt_;
  std::string last_error_;
};

} // namespace troupe::tools
