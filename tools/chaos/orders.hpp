#pragma once
#include "tools/troupe/master.hpp"

/// Faults on the nodes of a running cluster, each for a while.
namespace troupe::tools::chaos {

struct injection {
  std::string fault, node, other, actor, time = "10s", by;
};

/// Each returns the exit status, which is 1 if a node failed.
[[nodiscard]] int inject(const cluster_choice& where, const injection& what);
/// These two apply to one node, or to all. If no flag selects a cluster or node, they apply to the cluster that
/// `inject` would use and also to this machine's live runs.
[[nodiscard]] int show_faults(const cluster_choice& where, const std::string& node);
[[nodiscard]] int heal_nodes(const cluster_choice& where, const std::string& node);

} // namespace troupe::tools::chaos
