#pragma once
#include "tools/chaos/administrator.hpp"

namespace troupe::tools::chaos {

/// Returns the shard that has a resource, such as "secrets", once the workload has begun.
[[nodiscard]] std::uint32_t shard_of(std::string_view resource, const policies::chaos::shape& cluster);

/// Adds shards, rotates keys and changes settings as the `troupe` commands do, and checks the results.
class maintenance {
public:
  maintenance(run_context& run, checker& checks, administrator& admin) : run_(run), checks_(checks), admin_(admin) {}

  /// Creates the scenario's shards, and moves their types.
  void add_shards();
  /// Starts the workloads `secrets`, `rotations` and `settingChanges`.
  void schedule();
  /// Waits until no replica is degraded, and then reads the acknowledged Secrets.
  void verify();
  /// Adds the unfinished commands, and the hosts whose keys or settings differ.
  void waiting(std::vector<std::string>& out) const;

private:
  /// Repeats a request until `is_done` accepts a successful response.
  void poll(const actors::join::question& request, const std::function<bool(const json::value&)>& is_done);
  void repeat(const policies::chaos::periodic_load& load, void (maintenance::*action)());
  void write_secret();
  void read_secrets();
  void rotate();
  void advance_rotation(std::string_view first_step, bool cancels);
  void change_setting();

  run_context& run_;
  checker& checks_;
  administrator& admin_;
  std::map<std::string, std::string> polling_; ///< The last response for each path that is being polled
  std::set<std::string> secrets_;
  std::map<std::string, std::string> settings_; ///< The accepted values, unless their rollout was reverted
  std::int64_t key_version_ = 0;                ///< At the end of the last rotation
  bool is_rotating_ = false, is_changing_settings_ = false;
};

} // namespace troupe::tools::chaos
