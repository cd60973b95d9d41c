#pragma once
#include "actors/store/interface/interface.hpp"
#include "policies/diagnostics/chaos/objects.hpp"
#include "tools/chaos/run_context.hpp"

namespace troupe::tools::chaos {

[[nodiscard]] std::int64_t allocatable_milli_cpu(const run_context& run, std::uint64_t node);

/// Checks the invariants of objects, running pods and informers. Workloads and faults declare what it should expect.
class checker {
public:
  explicit checker(run_context& run);

  void expect_untouched(const std::string& key) { handwritten_.expect(key); }
  void expect_demand(const std::string& pod, const policies::chaos::pod_demand& demand) { demands_[pod] = demand; }
  void expect_finalizer(const std::string& key) { guarded_[key] = false; }
  void allow_deletion(const std::string& key) { guarded_[key] = true; }
  /// Allows the control plane to lag for this long, and then for the time that it needs to recover.
  void expect_trouble(std::uint64_t for_ms);
  [[nodiscard]] bool recovered() const { return run_.now_ms() > steady_ms_; }
  /// Call this after the store has gone back to an earlier state, and the mirror has its contents.
  void history_replaced(bool is_restore);

  void object_changed(const std::string& key, const std::string* was, const std::string* now);
  /// A null `pod` means that the node has stopped with all its pods.
  void pod_changed(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started);
  void check_caches();
  void verify_owners();
  [[nodiscard]] std::string outdated_informer() const;
  void guards_waiting(std::vector<std::string>& out) const;
  [[nodiscard]] std::uint64_t pods_bound() const { return bindings_.bound(); }

private:
  void check_job_pod(const json::object* object);
  void check_short_pod(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started);

  run_context& run_;
  policies::chaos::binding_record bindings_;
  policies::chaos::owner_record owners_;
  policies::chaos::surge_record surges_;
  policies::chaos::size_record sizes_;
  policies::chaos::identity_record identities_;
  policies::chaos::token_record tokens_seen_;
  policies::chaos::handwritten_record handwritten_;
  policies::chaos::steady_record steady_;
  policies::chaos::job_run_record job_runs_;
  policies::chaos::capacity_record capacities_;
  std::map<std::string, policies::chaos::pod_demand> demands_;                              ///< By the name of the pod
  std::map<std::pair<std::uint64_t, api::group_resource>, std::int64_t> informers_checked_; ///< The last revisions
  std::map<std::string, bool> guarded_; ///< Whether each object with a finalizer may be deleted
  /// A new history lacks the earlier sizes of Deployments, for which ReplicaSets may still be scaled.
  std::uint64_t sizes_known_ms_ = 0;
  /// The life of each node at the last rollback of the store. Its informers cannot tell the two histories apart.
  std::map<std::uint64_t, std::uint64_t> outdated_lives_;
  std::uint64_t steady_ms_ = 0; ///< When the control plane recovered, or will recover
};

/// Watches each member of the store, fills the store mirror, and checks that the members agree.
class member_monitor {
public:
  /// The last report of the newest leader.
  struct quorum {
    std::uint64_t leader = 0, since_ms = 0;
    std::vector<std::uint64_t> voters; ///< Sorted
  };

  member_monitor(run_context& run, checker& checks) : run_(run), checks_(checks) {}

  /// Spawns an observer in each process that has a member and no observer.
  void observe();
  [[nodiscard]] bool has_unobserved() const;
  /// Forgets the leaders and voters of an abandoned history.
  void history_replaced();
  void members_waiting(std::vector<std::string>& out) const;
  void verify_members(std::uint32_t shard);
  [[nodiscard]] const quorum& current() const { return quorum_; }
  [[nodiscard]] std::uint64_t terms() const { return leaders_.terms(); }
  [[nodiscard]] std::uint64_t history_checksum() const { return contents_; }

private:
  [[nodiscard]] bool is_unobserved(std::uint64_t id) const;
  void observe_member(std::uint64_t node, std::uint32_t shard);
  void on_status(const actors::store::store_status& s);
  void on_events(std::uint64_t node, std::uint32_t shard, const actors::store::event_batch& b);

  run_context& run_;
  checker& checks_;
  policies::chaos::leader_record leaders_;
  quorum quorum_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> voters_; ///< The last report of each member
  std::map<std::uint64_t, std::uint64_t> observed_;            ///< The life of each node that has an observer
  std::uint64_t newest_term_ = 0, contents_ = 0;
};

} // namespace troupe::tools::chaos
