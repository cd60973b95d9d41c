#pragma once
#include "actors/store/member/proposals.hpp"
#include "actors/store/member/voter_notices.hpp"
#include "policies/store/interface/disk_health.hpp"

namespace troupe::actors::store {

/// Changes the members of the Raft group, and transfers its leadership.
class membership_admin {
public:
  membership_admin(replica& member, const store_config& config, const peer_table& peers, proposal_queue& proposals,
                   const host_fitness& host, const voter_notices& notices)
      : member_(member), config_(config), peers_(peers), proposals_(proposals), host_(host), notices_(notices) {}

  command_result change(const member_change& request);
  /// Whether a membership change may be in progress.
  [[nodiscard]] bool changing() const;

  command_result transfer_leadership(const leadership_transfer& request, std::chrono::nanoseconds extra_time);
  /// Leaves the leadership to other members while this host is impaired. Call it in each tick.
  void step_aside(bool can_vote);
  /// Whether the other voters that are reachable and unimpaired form a majority.
  [[nodiscard]] bool has_quorum_without_self() const;
  /// A leader holds writes back during a transfer.
  [[nodiscard]] bool accepts_writes() const {
    return member_.is_leader() && transfers_.empty() && !member_.fsm().is_transferring();
  }
  /// Responds once this member is a follower and all its proposals have a response. The process can then exit safely.
  void finish_transfers();
  void expire_transfers();
  void stop();

private:
  [[nodiscard]] bool is_impaired(raft::server_id member) const;
  [[nodiscard]] std::size_t fit_voters() const;
  [[nodiscard]] policies::cluster::voter_reach reach_of(raft::server_id member) const;

  replica& member_;
  const store_config& config_;
  const peer_table& peers_;
  proposal_queue& proposals_;
  const host_fitness& host_;
  const voter_notices& notices_;
  std::vector<pending_command> transfers_;
  std::chrono::nanoseconds next_handover_{0};
  std::uint64_t last_successor_ = 0;
  int handovers_ = 0; ///< Attempts since the host became impaired
};

} // namespace troupe::actors::store
