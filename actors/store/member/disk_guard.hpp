#pragma once
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/member/members.hpp"
#include "policies/store/interface/disk_health.hpp"

namespace troupe::actors::store {

/// Detects a hung, slow, full or lost disk, and keeps work and the leadership away from it.
class disk_guard {
public:
  disk_guard(replica& member, const store_config& config, membership_admin& membership,
             std::shared_ptr<host_fitness> host, const voter_notices& notices);

  void write_started(bool syncs);
  void write_finished();
  /// `interval` is the delay with which the tick was scheduled.
  void tick(std::chrono::nanoseconds interval);

  /// Whether this member takes no new entries for now.
  [[nodiscard]] bool is_suspended() const { return is_write_hung() || is_spared_; }
  /// Whether to drop a message, because it would only add to the writes that wait. Raft repeats lost messages.
  [[nodiscard]] bool drops(const raft::message& message) const;
  /// Whether background work must wait. RocksDB blocks its caller when flushes pile up.
  [[nodiscard]] bool is_busy() const;
  /// Whether the disk seems slow. Only further syncs can confirm or clear that.
  [[nodiscard]] bool needs_syncs() const { return reported_slow_ || last_sync_ >= std::chrono::milliseconds(400); }
  /// The additional time that an election takes if the other disks are like this one.
  [[nodiscard]] std::chrono::nanoseconds election_delay() const;
  /// Returns why a write at this leader would not survive a restart, or an empty string.
  [[nodiscard]] const std::string& loss();
  /// Follows the presence of voters that were added since the last call. `providers` may be null.
  void watch_voters(const directory::directory_actor& providers);
  /// The level of the fullest disk among the other voters, or `ample` if a quorum can spare the full ones.
  [[nodiscard]] storage::engine::disk_level level_of_followers() const;

private:
  [[nodiscard]] std::chrono::nanoseconds pending() const;
  [[nodiscard]] bool is_write_hung() const { return pending() >= policies::cluster::sync_rating::hung_after; }
  void report_syncs();
  void report_space(storage::engine::disk_level level);

  replica& member_;
  const store_config& config_;
  membership_admin& membership_;
  std::shared_ptr<host_fitness> host_;
  impairment_flag stalled_{host_, impairment::disk_stalled}, hung_{host_, impairment::disk_hung};
  impairment_flag full_{host_, impairment::disk_full};
  health::reporter problems_;
  std::string subject_, loss_;
  const voter_notices& notices_;
  std::map<std::uint64_t, caf::actor> voters_; ///< Their presence, by node ID
  policies::cluster::sync_rating rating_;
  storage::engine::disk_level reported_level_ = storage::engine::disk_level::ample;
  /// The sum of the ticks' intervals during the write. A paused or overloaded process has fewer ticks, so that its
  /// delays are not blamed on the disk.
  std::chrono::nanoseconds ticked_{0};
  std::chrono::nanoseconds write_began_{0}, interval_{0}, last_sync_{0}, full_at_{0}, next_loss_check_{0};
  bool is_writing_ = false, is_syncing_ = false, reported_hung_ = false, reported_slow_ = false;
  bool is_spared_ = false; ///< More entries would stop this member, and the others have a quorum without it.
};

} // namespace troupe::actors::store
