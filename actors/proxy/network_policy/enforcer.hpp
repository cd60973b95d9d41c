#pragma once
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/kubelet/interface/policy_gate.hpp"
#include "actors/proxy/network_policy/kernel.hpp"
#include <caf/timespan.hpp>
#include <chrono>
#include <string>

namespace troupe::actors::network_policy {

/// Follows NetworkPolicies, their peers, Namespaces and the Pods of this node. Provides `roles::policy_gate_of`.
using enforcer_actor = informer::follower_actor::extend_with<kubelet::sandbox_hook_actor>;

struct enforcer_config {
  std::string node_name;
  kernel_maker make_kernel;
  /// Whether the kernel has the table. It must be quick. If it is null, the table is not watched without policies.
  std::function<bool()> has_table{};
  /// The enforcer acts as if there were no policies, so it still removes an old table and lets pods start.
  bool ignores_policies = false;
  caf::timespan idle_check = std::chrono::seconds(5);  ///< How often `has_table` is called while there are no policies
  caf::timespan settle = std::chrono::milliseconds(5); ///< changes that come within it are one transaction
  caf::timespan check = std::chrono::seconds(2);       ///< how often it looks at the table, while there is one
  caf::timespan kernel_timeout = std::chrono::seconds(60);
  caf::timespan retry_min = std::chrono::milliseconds(200), retry_max = std::chrono::seconds(30);
};

/// Keeps the node's packet filter like the cluster's network policies. Without any it has no thread.
[[nodiscard]] enforcer_actor spawn_enforcer(caf::local_actor& parent, const directory::directory_actor& directory,
                                            enforcer_config config);

} // namespace troupe::actors::network_policy
