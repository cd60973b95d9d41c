#pragma once
#include "policies/proxy/network_policy/address_sets.hpp"
#include <set>

namespace troupe::policies::network_policy {

/// What a node follows for network policies.
enum class input : std::uint8_t { policies, namespaces, peers, own_pods };

/// What the policies of one namespace may put into one node's table. All namespaces share the table, and the kernel
/// needs time in the square of the number of sets to write it. Rules beyond a limit are omitted and so allow nothing.
struct namespace_limits {
  std::size_t rules = 50'000;     ///< including one for each policy of each pod
  std::size_t sets = 2'000;       ///< distinct selectors and port names, and lists of addresses or ports
  std::size_t elements = 200'000; ///< in those sets
};

/// Turns the changes of objects into those of one node's packet filter. Only policies that select a pod of the node
/// have chains and sets. Pods of other nodes change elements; the node's own pods and policies also the layout.
class planner {
public:
  planner() = default;
  explicit planner(namespace_limits limits) : limits_(limits) {}

  /// A null object is one that is gone.
  void put(input what, const api::object_key& key, const api::object_ptr& object);
  [[nodiscard]] const api::object_table& objects(input what) const noexcept;

  /// What the kernel has to be told since the last call; with `anew`, or the first time, everything.
  [[nodiscard]] change take(bool anew);

  /// The policies that lost rules to the limits in the last `take`.
  [[nodiscard]] const std::set<api::object_key>& limited() const noexcept { return limited_; }
  [[nodiscard]] std::uint64_t comparisons() const noexcept { return sets_.comparisons(); }

private:
  struct known_policy {
    policy meaning;
    std::array<chain_id, 2> chains{};
  };
  void put_policy(const api::object_key& key, const api::object_ptr& object);
  [[nodiscard]] layout lay_out();
  class namespace_writer;
  void add_pod(layout& out, const ip_address& address, const api::object& pod, namespace_writer& writer);

  namespace_limits limits_;
  std::set<api::object_key> limited_;
  std::size_t elements_laid_out_ = 0; ///< of all sets, when the limits were last applied
  api::object_table policy_objects_;
  std::map<api::object_key, known_policy> policies_;
  address_sets sets_;
  std::shared_ptr<const layout> taken_;
  bool stale_ = true; ///< the layout may be another one than `taken_`
  chain_id last_chain_ = 0;
};

} // namespace troupe::policies::network_policy
