#pragma once
#include "actors/store/member/members.hpp"

namespace troupe::actors::store {

/// Forwards writes to the leader, and holds them while there is none. Clients can therefore always use the member in
/// their own process, and a leader change costs them a delay instead of an error.
class forwarder {
public:
  forwarder(replica& member, const store_config& config, const peer_table& peers, const membership_admin& membership)
      : member_(member), config_(config), peers_(peers), membership_(membership) {}

  /// Whether a client's write must be forwarded.
  [[nodiscard]] bool needed() const {
    return config_.patience.count() != 0 && !membership_.accepts_writes() && !member_.stopped();
  }
  /// Takes either a transaction or a command.
  void forward(asker caller, shared<mvcc::txn_request> txn, shared<command_request> command = {});

  void retry_held();
  void leader_changed(std::uint64_t leader);
  void peer_lost(std::uint64_t id);
  /// Suspects a silent leader long before an election replaces it. Writes are then held, because the next leader can
  /// take those, but not the ones that were already sent.
  void check_leader();
  void expire_held();
  void stop();
  [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }

private:
  struct release_bytes {
    std::size_t bytes;
    void operator()(std::size_t* total) const { *total -= bytes; }
  };
  using reservation = std::unique_ptr<std::size_t, release_bytes>;
  struct write {
    asker caller;
    shared<mvcc::txn_request> txn;
    shared<command_request> command;
    std::chrono::nanoseconds deadline;
    reservation reserved; ///< Its part of `queued_bytes_`
    std::uint64_t sent_to = 0;
    std::optional<std::chrono::nanoseconds> orphaned_at; ///< When `sent_to` was replaced as the leader.
  };
  void route(write pending);
  template <class Response, class Request> void send(const member_actor& leader, const Request& request, write pending);
  void send_failed(std::uint64_t ticket, caf::error error);
  void expire_orphans();

  replica& member_;
  const store_config& config_;
  const peer_table& peers_;
  const membership_admin& membership_;
  std::size_t queued_bytes_ = 0;
  std::deque<write> held_;
  std::map<std::uint64_t, write> in_flight_; ///< By ticket.
  std::uint64_t suspected_leader_ = 0;
};

} // namespace troupe::actors::store
