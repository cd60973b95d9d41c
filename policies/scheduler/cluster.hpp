#pragma once
#include "policies/api/object_table.hpp"
#include "policies/scheduler/devices/inventory.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include "policies/scheduler/interface/pod_info.hpp"
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace troupe::policies::scheduling {

/// The PodDisruptionBudgets of the cluster, as preemption needs them.
class disruption_budgets {
public:
  void put(const api::object& budget);
  void erase(const api::object_key& key) { all_.erase(key); }
  void clear() { all_.clear(); }

  /// Divides pods that are to be evicted together, in this order: those for which a budget has no room left go to the
  /// front. Gives their number.
  std::size_t violated_first(std::vector<pod_ptr>& victims) const;

private:
  struct budget {
    api::label_selector selector;
    std::int64_t allowed = 0;                   ///< `status.disruptionsAllowed`
    std::set<std::string, std::less<>> leaving; ///< pods whose eviction it has counted already
  };
  std::map<api::object_key, budget> all_;
};

class cluster;

/// Numbers of pods by the slot of their node; what is behind the end is zero.
using pods_by_node = std::vector<std::int32_t>;
void count_pod(pods_by_node& to, std::size_t slot, std::int32_t by);

/// How many pods of some kinds are on each node. A kind is counted when somebody asks for it, and then with each pod
/// that comes or goes, so that many like pods are placed without a look at all others for each of them. Kinds that
/// nobody has asked for in a while are forgotten.
class pod_counts {
public:
  using test = std::function<bool(const pod_info&, const cluster&)>;
  static constexpr std::size_t kinds_max = 1024;

  /// `name` says which pods are meant; `make` gives the test for a name that is not known.
  [[nodiscard]] const pods_by_node& of(std::string_view name, const cluster& all,
                                       const std::function<test()>& make) const;
  void change(const pod_info& pod, std::size_t slot, const cluster& all, std::int32_t by);
  /// What tests look at besides pods has changed.
  void forget() { kinds_.clear(); }

private:
  struct kind {
    test counts;
    pods_by_node pods;
    std::uint64_t asked = 0; ///< the newest question
  };
  void forget_old() const;
  mutable std::map<std::string, kind, std::less<>> kinds_;
  mutable std::uint64_t questions_ = 0;
};

/// How many replicas of each owner are on each node. Nearly every pod has an owner, so `pod_counts` would have too many
/// kinds to test.
class replica_counts {
public:
  struct on_node {
    std::uint32_t slot = 0;
    std::int32_t pods = 0;
  };
  /// Sorted by slot, without zeros. It is contiguous because each placement reads a hundred entries or all of them.
  using by_slot = std::vector<on_node>;

  [[nodiscard]] static std::int32_t pods_at(const by_slot& replicas, std::size_t slot);
  void change(const pod_info& pod, std::size_t slot, std::int32_t by);
  [[nodiscard]] const by_slot& of(const std::string& owner) const;

private:
  std::unordered_map<std::string, by_slot> owners_;
};

/// The rules that the pods on nodes have about others, each once, with the nodes of those that have it.
class held_rules {
public:
  struct rule {
    neighbour_term term;
    pods_by_node holders;
    std::int64_t total = 0;
  };
  using rules = std::map<std::string, rule, std::less<>>;

  void change(const pod_info& pod, std::size_t slot, std::int32_t by);
  [[nodiscard]] const rules& near() const noexcept { return near_; }
  [[nodiscard]] const rules& apart() const noexcept { return apart_; }
  [[nodiscard]] const rules& preferred() const noexcept { return preferred_; }
  [[nodiscard]] bool empty() const noexcept { return near_.empty() && apart_.empty() && preferred_.empty(); }

private:
  rules near_, apart_, preferred_;
};

/// The values that a label has on the nodes, as small numbers: the domains of a topology.
struct topology {
  static constexpr std::int32_t none = -1;
  std::vector<std::int32_t> domains; ///< by the slot of the node; `none` where there is no node, or no such label
  std::int32_t size = 0;             ///< number of domains
  bool one_node_each = true;         ///< as for host names

  [[nodiscard]] std::int32_t of(std::size_t slot) const noexcept {
    return slot < domains.size() ? domains[slot] : none;
  }
};

/// Numbers of pods, or weights, by domain.
struct domain_counts {
  const topology* where = nullptr;
  std::vector<std::int64_t> counts;

  explicit domain_counts(const topology& t) : where(&t), counts(static_cast<std::size_t>(t.size)) {}
  /// Adds pods of nodes, each `times`.
  void add(const pods_by_node& pods, std::int64_t times = 1);
  void add_at(std::size_t slot, std::int64_t amount);
  /// Zero where the node is in no domain.
  [[nodiscard]] std::int64_t at(std::size_t slot) const noexcept;
};

/// What the volumes of pods are made of.
struct storage_tables {
  api::object_table claims, volumes, classes;
  api::object_table node_drivers; ///< CSINodes
  api::object_table drivers;      ///< CSIDrivers
  api::object_table capacities;   ///< CSIStorageCapacities
};

/// All nodes and the pods on them, changed in place by what is observed and what is assumed, so that a placement costs
/// what changed since the last one and not the size of the cluster.
///
/// Invariants: a pod is in `pods_` exactly if it is on the node that it names; `order_` holds each node with an object
/// once.
class cluster {
public:
  using nodes = std::vector<const node_info*>;

  /// Adds or replaces the node's object.
  void put_node(const api::object_ptr& node);
  /// The pods of the node stay counted until they go too.
  void erase_node(std::string_view name);
  /// Adds a pod that is bound, or assumed to be; replaces what was known of it.
  void put_pod(const pod_ptr& pod);
  /// Null if it was not there.
  pod_ptr erase_pod(const api::object_key& key);

  [[nodiscard]] const node_info* find(std::string_view name) const;
  [[nodiscard]] pod_ptr find_pod(const api::object_key& key) const;
  /// Nodes with an object; neighbours are of different zones as far as possible.
  [[nodiscard]] const nodes& order() const;
  [[nodiscard]] std::size_t size() const noexcept { return present_; }
  [[nodiscard]] const std::unordered_map<api::object_key, pod_ptr>& pods() const noexcept { return pods_; }
  /// The rules of these pods about others.
  [[nodiscard]] const held_rules& rules() const noexcept { return rules_; }
  [[nodiscard]] const replica_counts& replicas() const noexcept { return replicas_; }
  /// Of the kind that `name` stands for.
  [[nodiscard]] const pods_by_node& pods_like(std::string_view name,
                                              const std::function<pod_counts::test()>& make) const {
    return counts_.of(name, *this, make);
  }
  /// The domains that a label of nodes makes. Holds until a node changes.
  [[nodiscard]] const topology& topology_of(const std::string& label) const;
  /// Only for names of nodes that are there or have pods.
  [[nodiscard]] std::size_t slot_of(std::string_view node) const { return nodes_.find(node)->second->slot(); }
  /// The node in a slot; null where there is none, or no object of it.
  [[nodiscard]] const node_info* at(std::size_t slot) const noexcept {
    auto* node = slot < slots_.size() ? slots_[slot] : nullptr;
    return node && node->object() ? node : nullptr;
  }
  /// Whether this is the node itself, and not a copy with which something is tried.
  [[nodiscard]] bool holds(const node_info& node) const noexcept {
    return node.slot() < slots_.size() && slots_[node.slot()] == &node;
  }
  /// Labels of a namespace; empty if it is not known.
  [[nodiscard]] const api::json::object& namespace_labels(const std::string& name) const;
  void put_namespace(const api::object_ptr& ns);
  void erase_namespace(const std::string& name);
  /// Number of nodes that have the image.
  [[nodiscard]] std::size_t nodes_with_image(std::string_view image) const;

  disruption_budgets budgets;
  api::object_table services;
  storage_tables storage;
  dra::inventory devices;

  /// Remembers that preemption makes room on `node` for a pod that waits.
  void nominate(const pod_ptr& pod, std::string node);
  void withdraw(const api::object_key& key);
  /// Pods of at least this priority for which room is made on the node, without the pod itself.
  [[nodiscard]] std::vector<pod_ptr> nominated_to(std::string_view node, const pod_info& beside) const;
  /// Pods of a lower priority for which room is made on the node.
  [[nodiscard]] std::vector<pod_ptr> outranked_on(std::string_view node, std::int64_t priority) const;
  [[nodiscard]] bool any_nominated() const noexcept { return !nominated_.empty(); }

private:
  node_info& node_of(const std::string& name);
  void count_images(const node_info& node, int by);
  void drop_if_unused(const std::string& name);
  void count(const pod_info& pod, std::int32_t by);

  std::unordered_map<std::string_view, std::unique_ptr<node_info>> nodes_; ///< The keys are the names in the values.
  std::unordered_map<api::object_key, pod_ptr> pods_;
  std::vector<const node_info*> slots_; ///< null where one is free
  std::set<std::size_t> free_slots_;
  held_rules rules_;
  pod_counts counts_;
  replica_counts replicas_;
  mutable std::map<std::string, topology> topologies_; ///< those that were asked for since a node changed
  std::unordered_map<std::string, api::object_ptr> namespaces_;
  std::map<std::string, std::size_t, std::less<>> image_nodes_;
  std::map<api::object_key, std::pair<pod_ptr, std::string>> nominated_;
  std::size_t present_ = 0;
  mutable nodes order_;
  mutable bool order_stale_ = false;
};

} // namespace troupe::policies::scheduling
