#pragma once
#include "actors/cluster/join/messages.hpp"
#include "tools/chaos/checks.hpp"
#include <deque>

namespace troupe::tools::chaos {

/// Adds and removes nodes, changes voters and moves components, and checks that the cluster follows these commands.
class administrator {
public:
  administrator(run_context& run, checker& checks, const member_monitor& members)
      : run_(run), checks_(checks), members_(members) {}

  /// Gives a random command, and schedules the next one.
  void command();
  void change_placement(const policies::chaos::fault& f);
  void remove_lost_nodes();
  void ask(const actors::join::question& what, const std::function<void(const actors::join::answer&)>& then);
  /// Schedules the next step of a command, which is in progress until then.
  void resume_after(std::uint64_t delay_ms, std::function<void()> action);

  /// Returns the records in the store of the nodes that are members and have not been purged.
  [[nodiscard]] actors::node_list records() const;
  [[nodiscard]] std::string voters_waiting() const;
  void placements_waiting(std::vector<std::string>& out) const;
  /// Describes where hosts run or reach something other than their records say.
  [[nodiscard]] std::string misplaced() const;

private:
  void remove_node(std::uint64_t node, int tries = 5);
  void lose_machine(std::uint64_t node);
  void set_voters(std::uint32_t count);
  void finish_move(const policies::chaos::fault& f, std::int64_t generation, std::uint64_t deadline_ms);

  run_context& run_;
  checker& checks_;
  const member_monitor& members_;
  std::set<std::uint64_t> lost_; ///< Nodes that were destroyed, but not yet removed from the cluster
  std::uint32_t wanted_voters_ = 3, in_progress_ = 0;
};

/// Adds shards, rotates keys and changes settings as the `troupe` commands do, and checks the results.
class maintenance {
public:
  maintenance(run_context& run, checker& checks, administrator& admin) : run_(run), checks_(checks), admin_(admin) {}

  /// Creates the scenario's shards, and moves their types.
  void add_shards();
  /// Queues a fault of the kind `move_resource`.
  void move_resource(const policies::chaos::fault& f);
  /// Stops expecting the Secrets that a restored or rolled back store does not have.
  void history_replaced();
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
  void advance_moves(bool is_requested);
  void write_secret();
  void read_secrets();
  void rotate();
  void advance_rotation(std::string_view first_step, bool cancels);
  void change_setting();

  run_context& run_;
  checker& checks_;
  administrator& admin_;
  std::map<std::string, std::string> polling_; ///< The last response for each path that is being polled
  std::deque<policies::chaos::fault> moves_;   ///< The first one is in progress.
  std::set<std::string> secrets_;
  std::map<std::string, std::string> settings_; ///< The accepted values, unless their rollout was reverted
  std::int64_t key_version_ = 0;                ///< At the end of the last rotation
  bool is_rotating_ = false, is_changing_settings_ = false;
};

} // namespace troupe::tools::chaos
