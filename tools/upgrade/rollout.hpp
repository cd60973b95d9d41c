#pragma once
#include "policies/cluster/upgrade.hpp"
#include "tools/troupe/master.hpp"

namespace troupe::tools::upgrade {

/// The requests with which `troupe upgrade` changes a cluster. All methods block, and throw a `command_error`.
class rollout {
public:
  /// `timeout` applies to each wait for a node or for the cluster.
  rollout(const cluster_choice& cluster, std::chrono::seconds timeout);
  rollout(const rollout&) = delete;
  rollout& operator=(const rollout&) = delete;
  ~rollout();

  [[nodiscard]] policies::upgrade::cluster_health health();
  /// Copies the file to the node, which verifies and runs it. Returns the build that the node found in it.
  [[nodiscard]] policies::upgrade::build stage(const std::string& node, std::string_view file,
                                               const std::string& sha256);
  /// Waits until the node can restart safely, and then until it is ready with `target` and the cluster is healthy.
  void restart(const std::string& node, const policies::upgrade::build& target, bool rollback);
  /// Removes the copies of the file from the nodes that have not installed it. A failure is only a warning.
  void discard_staged();

private:
  /// Calls `blocker` until it returns an empty string. Failed requests are retried, because API servers restart too.
  void wait_until_clear(const std::function<std::string()>& blocker) const;
  /// Takes or renews the Lease that keeps two rollouts from restarting nodes at the same time.
  void hold_lease();

  std::unique_ptr<api_client> transfers_, queries_; ///< With a long and a short timeout.
  std::chrono::seconds timeout_;
  std::string identity_, lease_version_;
  std::set<std::string> staged_; ///< The nodes that may have a copy of the file that they do not run.
};

} // namespace troupe::tools::upgrade
