#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/store/member/disk_guard.hpp"
#include "actors/store/member/proposals.hpp"
#include "actors/store/member/watches.hpp"
#include "policies/store/interface/renewal_invariants.hpp"

// Plain renewals of Kubernetes Leases stay in memory while a shard has no other writes. That period is a window.
// renewals.cpp explains why this is safe.
namespace troupe::actors::store {

/// Every member's part of a window: it follows the log, and shows the renewals to readers.
class renewal_replica {
public:
  renewal_replica(replica& member, const store_config& config, watch_table& watches);

  /// Reads the window of a state that was opened or installed.
  void load();
  /// Removes the events that were already published from memory.
  void applied(raft::entry_id entry, const mvcc::command& command, std::vector<mvcc::event>& events);
  /// Returns false unless this is the next renewal of the window. While `disk` needs syncs, it rejects all renewals, so
  /// that the leader writes them to the log.
  [[nodiscard]] bool receive(const lease_renewal& renewal, const disk_guard& disk);
  /// Applies and publishes a renewal, and returns the new version.
  mvcc::key_value_ptr renew(const mvcc::key_value_ptr& previous, mvcc::bytes value);
  /// Returns the newest version or null. A failed read stops the member.
  [[nodiscard]] mvcc::key_value_ptr find(const std::string& key) const;

  [[nodiscard]] const std::string& window_key() const { return window_key_; }
  /// The revision that opened the window, or 0.
  [[nodiscard]] mvcc::revision window() const { return window_; }
  /// Whether this member may have lost renewals. Linearizable reads must then wait for the end of the window.
  [[nodiscard]] bool is_stale() const { return window_ != 0 && !is_complete_; }

private:
  replica& member_;
  watch_table& watches_;
  std::string window_key_;
  raft::entry_id last_entry_at_start_;
  mvcc::revision window_ = 0;
  bool is_complete_ = false;
};

/// The leader's part: it opens and closes windows, orders their renewals, and recovers a predecessor's window.
class renewal_leader {
public:
  renewal_leader(replica& member, const store_config& config, const environment& env, const peer_table& peers,
                 const disk_guard& disk, renewal_replica& local)
      : member_(member), config_(config), env_(env), peers_(peers), disk_(disk), local_(local) {}

  /// A `node_report` is an isolated write of a Node. Kubelets send one every five minutes, even in an idle cluster.
  enum class verdict : std::uint8_t { handled, durable_renewal, node_report, other_write };
  /// Unless the result is `handled`, the transaction must go through the log.
  [[nodiscard]] verdict write(const mvcc::txn_request& request, const asker& caller);
  /// Opens a window if the shard is idle and healthy. Call it after proposing a renewal or a Node report, so that both
  /// share a sync.
  void try_open();
  /// Proposes the window's last renewals and its end. No other write may be proposed unless this returns true.
  bool close();
  /// Follows changes of the role, and the entries that were applied.
  void update();
  void tick();
  void peer_changed(std::uint64_t id);
  /// Adds a last entry to a sole member's log write, which skips the reserved revisions after a crash.
  void add_crash_guard(raft::entries& written);
  /// While that entry may be on disk, a new member must not receive the one that replaces it.
  [[nodiscard]] bool has_crash_guard() const { return member_.fsm().entries_log().stable_index() < guard_index_; }
  void fail_pending();

  [[nodiscard]] bool is_recovering() const { return phase_ == phase::recovering; }

private:
  using phase = policies::cluster::window_phase;
  struct pending_renewal {
    asker caller;
    mvcc::key_value_ptr version;
    std::size_t missing_acks;
  };

  void enter(phase next);
  void respond(const pending_renewal& renewal) const;
  [[nodiscard]] bool may_inherit_window() const;
  void recover();
  [[nodiscard]] bool is_healthy() const;
  [[nodiscard]] bool is_fenced() const;
  task<> probe_member(std::uint64_t id);
  void replicate(const mvcc::key_value_ptr& version, const asker& caller);
  task<> send_renewal(std::uint64_t id, shared<lease_renewal> renewal);
  [[nodiscard]] bool propose(const std::vector<mvcc::command>& commands);
  [[nodiscard]] mvcc::revision reserved_revisions() const;

  replica& member_;
  const store_config& config_;
  const environment& env_;
  const peer_table& peers_;
  const disk_guard& disk_;
  renewal_replica& local_;
  raft::term_number term_; ///< Zero unless this member leads
  phase phase_ = phase::closed;
  raft::log_index opening_index_, guard_index_;
  bool has_opened_ = false;         ///< Until then, the overlay may still belong to the previous window.
  mvcc::revision window_ = 0;       ///< The last window of this leader
  mvcc::revision window_bound_ = 0; ///< At least its last reserved revision. This is known before it opens.
  std::map<std::string, std::chrono::nanoseconds, std::less<>> expiries_; ///< Of the Leases that are being renewed
  std::map<mvcc::revision, pending_renewal> pending_;
  std::set<std::uint64_t> capable_peers_;
  std::chrono::nanoseconds last_write_{0}, last_node_report_{0}, retry_at_{0}, next_probe_{0};
};

} // namespace troupe::actors::store
