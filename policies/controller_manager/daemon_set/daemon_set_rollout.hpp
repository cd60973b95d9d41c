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

/// A DaemonSet between two templates.
struct daemon_rollout {
  const api::object& set;
  std::string_view hash;
  const std::set<std::string, std::less<>>& wanted; ///< nodes that shall have a pod
  api::time_point now;
};

struct daemon_changes {
  std::vector<std::string> nodes; ///< to make a pod for
  std::vector<api::object_ptr> removals;
  [[nodiscard]] bool empty() const noexcept { return nodes.empty() && removals.empty(); }
};

/// Whether a rolling update makes the new pod before the old one goes.
[[nodiscard]] bool allows_surge(const api::object& set) noexcept;

/// The next step of a rolling update. Without surge, old pods go, those that do not work first, and of the others as
/// many as `maxUnavailable` leaves; what goes is made anew by the rule for nodes without a pod. With surge, new pods
/// are made beside at most `maxSurge` old ones, which go when the new ones are available.
[[nodiscard]] daemon_changes roll_daemons(const daemon_rollout& r, const daemon_pods& pods);

/// Scheduled ones first, then in order of their creation.
void sort_daemons(std::vector<api::object_ptr>& pods);

} // namespace troupe::policies::controllers
