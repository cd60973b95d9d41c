#pragma once
#include "policies/api/object_table.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "policies/proxy/network_policy/policy.hpp"
#include <set>

namespace troupe::policies::network_policy {

/// What is in a set: addresses of pods, or the addresses and numbers of their ports with one name.
struct set_definition {
  pod_selection of;
  std::optional<named_port> port{};
  bool own_pods = false; ///< of this node's pods alone
};

/// The sets that rules use, kept up to date pod by pod. Rules with the same definition share a set.
class address_sets {
public:
  /// A null object is one that is gone. Each costs a look at every set in use; a namespace also one at its pods.
  void put_peer(const api::object_key& key, const api::object_ptr& peer);
  void put_own_pod(const api::object_key& key, const api::object_ptr& pod);
  void put_namespace(const api::object_key& key, const api::object_ptr& ns);

  /// The number of the set; a new one is filled. `size` receives its number of elements.
  [[nodiscard]] set_id use(const set_definition& what, std::size_t* size = nullptr);
  /// The number of elements in all sets.
  [[nodiscard]] std::size_t elements() const noexcept;
  /// Forgets the sets that nobody has used since the last call, and tells the others.
  [[nodiscard]] std::map<set_id, set_kind> keep_used();
  /// Adds the elements that came and went since the last call, or all that there are.
  void take(change& to, bool all);

  [[nodiscard]] const api::object_table& peers() const noexcept { return peers_; }
  [[nodiscard]] const api::object_table& own_pods() const noexcept { return own_pods_; }
  [[nodiscard]] const api::object_table& namespaces() const noexcept { return namespaces_; }
  /// How often a pod was compared with a set: the measure of work.
  [[nodiscard]] std::uint64_t comparisons() const noexcept { return comparisons_; }

private:
  struct entry {
    set_id id = 0;
    set_definition what;
    bool used = true;
    std::map<element, int> pods{};     ///< how many have it: an address may be taken over before its last pod is gone
    std::map<element, bool> touched{}; ///< since `take`, with whether it was in the set then
  };
  void put_pod(bool own, const api::object_key& key, const api::object_ptr& pod);
  void fill(entry& set);
  [[nodiscard]] const std::vector<std::uint16_t>& ports_in(const entry& set, const api::object& pod);
  void count(entry& set, const api::object& pod, int by);
  void count_namespace(entry& set, std::string_view ns, int by);

  api::object_table peers_, own_pods_, namespaces_;
  std::map<std::string, entry> sets_; ///< by their definition as a text
  /// Read when a set first needs them, so that the ports of a pod are not searched again for every set.
  std::map<const api::object*, port_numbers> named_ports_;
  set_id last_id_ = 0;
  std::uint64_t comparisons_ = 0;
};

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
