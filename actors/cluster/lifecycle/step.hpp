#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/cluster/lifecycle/process_control.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/lifecycle_step_failed.hpp"
#include <memory>

namespace troupe::actors::cluster {

class node_keys;

/// What the steps of the lifecycle actor share. Only they change it, so references stay valid across `co_await`.
struct running_node {
  node_context context;
  std::shared_ptr<process_control> process;
  cluster_config config{};               ///< As it is saved and running
  cluster_config flags{};                ///< From the command line
  policies::cluster::key_version keys{}; ///< The version that the components use
  directory::directory_actor directory{};
  health::reporter problems{};
  node_list records{};     ///< The newest ones at the start of this pass. Empty until the first have arrived.
  bool serving = false;    ///< The start is over.
  bool is_damaged = false; ///< The node could not start again, so the remaining steps of this pass are skipped.
  std::shared_ptr<node_keys> loaded{}; ///< The keys that the components use
  // Messages of `lifecycle_actor` set these, also during a pass.
  bool is_linked = false, placement_needs_restart = false;

  /// Returns null if the node has no record yet.
  [[nodiscard]] const policies::cluster::node_record* own_record() const;
  /// Restarts the process, while containers keep running. No further step runs.
  void restart(std::string_view reason) const;
};

/// One duty of a running node. Steps run one at a time, so they never write the same file concurrently.
class lifecycle_step {
public:
  /// If `run` keeps throwing a `std::runtime_error`, the actor reports it as `failure`.
  explicit lifecycle_step(health::problem_kind failure = health::lifecycle_step_failed) : failure_(failure) {}
  virtual ~lifecycle_step() = default;

  /// Is called every second, and soon after the records have changed. It must be cheap if there is nothing to do.
  virtual task<> run(running_node& node) = 0;
  [[nodiscard]] const health::problem_kind& failure() const { return failure_; }

private:
  health::problem_kind failure_;
};
using step_ptr = std::unique_ptr<lifecycle_step>;

} // namespace troupe::actors::cluster
