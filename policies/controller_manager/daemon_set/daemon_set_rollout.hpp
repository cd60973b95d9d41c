#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/scheduler/interface/pod_info.hpp"
#include <cstdint>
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

namespace json = boost::json;

/// The label that told the pods of one template from those of another before there were revisions.
inline constexpr std::string_view template_generation_label = "pod-template-generation";

/// A pod of the set for any node: with the set's labels, and with the tolerations that keep daemons on nodes in
/// trouble.
[[nodiscard]] json::object daemon_pod(const api::object& set, std::string_view hash);
/// Leaves the scheduler one node to choose from. What else the pod requires of nodes has been judged before.
void pin_to_node(json::object& pod, std::string_view node);

/// The node that a pod is on, or pinned to; empty if neither.
[[nodiscard]] std::string_view target_node_of(corev1::pod pod) noexcept;
/// Whether the pod is of the set's present template.
[[nodiscard]] bool is_updated(const api::object& set, const api::object& pod, std::string_view hash) noexcept;

/// Which nodes are for the set's pods.
class daemon_places {
public:
  explicit daemon_places(const api::object& set);

  struct verdict {
    bool runs = false;  ///< a pod is wanted there
    bool stays = false; ///< one that is there may stay
    bool operator==(const verdict&) const = default;
  };
  [[nodiscard]] verdict on(const api::object& node) const;

private:
  scheduling::pod_ptr pod_;
};

} // namespace troupe::policies::controllers
