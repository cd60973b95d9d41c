#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"

namespace troupe::policies::controllers {

/// The part of the cluster that one pass of a DaemonSet reads.
struct daemon_selection {
  std::vector<api::object_ptr> nodes; ///< Sorted by name
  std::vector<api::object_ptr> pods;  ///< All pods of the set, except those on omitted nodes
  daemon_node_counts omitted{};
};

/// The state of each node for one generation of one DaemonSet. Nodes in a simple state are only counted, so a pass
/// costs time in proportion to the nodes that are changing.
class daemon_nodes {
public:
  daemon_nodes(api::object_ptr set, api::label_selector selector, std::string hash, const daemon_selection& all);

  [[nodiscard]] const api::object& set() const noexcept { return *set_; }
  [[nodiscard]] const api::label_selector& selector() const noexcept { return selector_; }
  [[nodiscard]] const std::string& hash() const noexcept { return hash_; }

  void pod_changed(const api::object& pod);
  void node_changed(const std::string& name);
  /// Returns all that a pass needs if it creates at most `burst` pods and deletes at most as many.
  [[nodiscard]] daemon_selection select(const api::object_table& nodes, const api::object_table& pods,
                                        std::size_t burst, api::time_point now);

private:
  using names = std::set<std::string>;

  [[nodiscard]] std::vector<api::object_ptr> pods_on(const std::string& node, const api::object_table& pods);
  /// Returns the set for a node that needs a pod and has these, or null if its state is not simple.
  [[nodiscard]] names* simple_state(const std::vector<api::object_ptr>& pods, api::time_point now);

  api::object_ptr set_;
  api::label_selector selector_;
  std::string hash_;
  daemon_places places_;
  /// A node is in one of these sets, unless it neither needs nor has a pod.
  names missing_, outdated_, starting_, available_, changing_;
  std::map<std::string, names> pods_by_node_; ///< For changing nodes, it may also name pods that are gone.
};

/// The `daemon_nodes` of all DaemonSets. It forgets a set as soon as that set has a pod to adopt or release.
class daemon_index {
public:
  void remember(daemon_nodes nodes);
  void forget(const api::object& set);
  /// Returns null unless the nodes are known for this generation of the set.
  [[nodiscard]] daemon_nodes* find(const api::object& set);
  /// `before` is null for a created pod, and `after` for a deleted pod.
  void pod_changed(const api::object* before, const api::object* after);

private:
  std::map<api::object_key, daemon_nodes> sets_;
};

} // namespace troupe::policies::controllers
