#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::controllers {

/// The pods of a DaemonSet by the node that they are on or pinned to. Nodes for which a pod is wanted are there too.
using daemon_pods = std::map<std::string, std::vector<api::object_ptr>, std::less<>>;

/// The numbers of nodes in each simple state: the node needs a pod of the set, and has none or a single active one.
struct daemon_node_counts {
  std::int64_t missing = 0;   ///< There is no pod.
  std::int64_t outdated = 0;  ///< The pod has an old template and is available.
  std::int64_t starting = 0;  ///< The pod has the current template and is not ready.
  std::int64_t available = 0; ///< The pod has the current template and is available.
  [[nodiscard]] std::int64_t total() const noexcept { return missing + outdated + starting + available; }
};

/// A DaemonSet between two templates.
struct daemon_rollout {
  const api::object& set;
  std::string_view hash;
  const std::set<std::string, std::less<>>& wanted; ///< nodes that shall have a pod
  api::time_point now;
  daemon_node_counts omitted{}; ///< The nodes that are neither in `wanted` nor among the pods
};

struct daemon_changes {
  std::vector<std::string> nodes; ///< to make a pod for
  std::vector<api::object_ptr> removals;
  [[nodiscard]] bool empty() const noexcept { return nodes.empty() && removals.empty(); }
};

/// Whether a rolling update makes the new pod before the old one goes.
[[nodiscard]] bool allows_surge(const api::object& set) noexcept;

/// How many of that many nodes a rolling update changes at a time; 0 with the strategy OnDelete.
[[nodiscard]] std::int64_t rollout_width(const api::object& set, std::int64_t nodes);

/// The next step of a rolling update. Without surge, old pods go, those that do not work first, and of the others as
/// many as `maxUnavailable` leaves; what goes is made anew by the rule for nodes without a pod. With surge, new pods
/// are made beside at most `maxSurge` old ones, which go when the new ones are available.
[[nodiscard]] daemon_changes roll_daemons(const daemon_rollout& r, const daemon_pods& pods);

/// Scheduled ones first, then in order of their creation.
void sort_daemons(std::vector<api::object_ptr>& pods);

} // namespace troupe::policies::controllers
