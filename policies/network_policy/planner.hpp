#pragma once
#include "policies/network_policy/address_sets.hpp"

namespace troupe::policies::network_policy {

/// What a node follows for network policies.
enum class input : std::uint8_t { policies, namespaces, peers, own_pods };

/// Turns the changes of objects into those of one node's packet filter. Only policies that select a pod of the node
/// have chains and sets. Pods of other nodes change elements; the node's own pods and policies also the layout.
class planner {
public:
  /// A null object is one that is gone.
  void put(input what, const api::object_key& key, const api::object_ptr& object);
  [[nodiscard]] const api::object_table& objects(input what) const noexcept;

  /// What the kernel has to be told since the last call; with `anew`, or the first time, everything.
  [[nodiscard]] change take(bool anew);

  [[nodiscard]] std::uint64_t comparisons() const noexcept { return sets_.comparisons(); }

private:
  struct known_policy {
    policy meaning;
    std::array<chain_id, 2> chains{};
  };
  void put_policy(const api::object_key& key, const api::object_ptr& object);
  [[nodiscard]] layout lay_out();
  [[nodiscard]] chain chain_of(const std::vector<policy_rule>& rules, direction way);

  api::object_table policy_objects_;
  std::map<api::object_key, known_policy> policies_;
  address_sets sets_;
  std::shared_ptr<const layout> taken_;
  bool stale_ = true; ///< the layout may be another one than `taken_`
  chain_id last_chain_ = 0;
};

} // namespace troupe::policies::network_policy
