#pragma once
#include "actors/store/member/proposals.hpp"

namespace troupe::actors::store {

/// Changes the members of the Raft group, and transfers its leadership.
class membership_admin {
public:
  membership_admin(replica& member, const store_config& config, const peer_table& peers, proposal_queue& proposals)
      : member_(member), config_(config), peers_(peers), proposals_(proposals) {}

  command_result change(const member_change& request);
  /// Whether a membership change may be in progress.
  [[nodiscard]] bool changing() const;

  command_result transfer_leadership(const leadership_transfer& request);
  /// A leader holds writes back during a transfer.
  [[nodiscard]] bool accepts_writes() const { return member_.is_leader() && transfers_.empty(); }
  /// Responds once this member is a follower and all its proposals have a response. The process can then exit safely.
  void finish_transfers();
  void expire_transfers();
  void stop();

private:
  replica& member_;
  const store_config& config_;
  const peer_table& peers_;
  proposal_queue& proposals_;
  std::vector<pending_command> transfers_;
};

} // namespace troupe::actors::store
