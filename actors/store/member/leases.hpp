#pragma once
#include "actors/store/member/proposals.hpp"
#include "storage/mvcc/lease_table.hpp"

namespace troupe::actors::store {

/// Tracks when leases expire, and proposes their revocation. Only the leader has these deadlines.
class lease_keeper {
public:
  lease_keeper(replica& member, proposal_queue& proposals, std::chrono::milliseconds retry_delay)
      : member_(member), proposals_(proposals), retry_delay_(retry_delay) {}

  command_result keepalive(mvcc::lease_id id);
  [[nodiscard]] command_result query(const lease_query& request) const;
  [[nodiscard]] command_result list() const;

  /// A new leader gives every lease its full time to live.
  void role_changed(bool is_leader);
  void applied(const mvcc::command& command, const mvcc::result<mvcc::reply>& result);
  void expire();
  [[nodiscard]] bool expires_before(std::chrono::nanoseconds time) const {
    return deadlines_.next_deadline().value_or(time) < time;
  }

private:
  replica& member_;
  proposal_queue& proposals_;
  std::chrono::milliseconds retry_delay_;
  mvcc::lease_table deadlines_;
};

} // namespace troupe::actors::store
