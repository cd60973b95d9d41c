#pragma once
#include "actors/store/member/replica.hpp"
#include "actors/store/member/snapshot_stream.hpp"
#include <optional>

namespace troupe::actors::store {

/// Sends the state to members that are too far behind for the log, and receives and installs the leader's state.
class snapshot_transfer {
public:
  snapshot_transfer(replica& member, const store_config& config, const environment& env, const peer_table& peers)
      : member_(member), config_(config), env_(env), peers_(peers) {}

  void send(raft::server_id to);
  void peer_found(std::uint64_t id, const member_actor& peer);
  void sent(const snapshot_sent& done);
  [[nodiscard]] bool sending() const { return !senders_.empty(); }

  caf::result<std::uint32_t> receive(const shared<snapshot_piece>& piece);
  /// Raft learns of a snapshot only now that all of it is on disk, next to the current state.
  void received(const snapshot_received& done);

  /// The received state may replace the current one once this batch is durable.
  void install_after(raft::batch_number batch) { install_after_ = batch; }
  [[nodiscard]] bool installing() const { return install_after_.has_value(); }
  [[nodiscard]] bool install_due(raft::batch_number durable) const {
    return install_after_ && *install_after_ <= durable;
  }
  /// Returns false if that failed, or was postponed because the current state still has readers.
  [[nodiscard]] bool install(raft::batch_number durable);
  /// The argument of the last `install`, if that was postponed.
  [[nodiscard]] std::optional<raft::batch_number> postponed() const { return postponed_; }

  void stop();

private:
  replica& member_;
  const store_config& config_;
  const environment& env_;
  const peer_table& peers_;
  std::map<std::uint64_t, snapshot_sender_actor> senders_; ///< By the ID of the receiving member.
  snapshot_receiver_actor receiver_;                       ///< Null between two snapshots.
  std::uint64_t last_stream_ = 0;
  std::optional<raft::batch_number> install_after_, postponed_;
};

} // namespace troupe::actors::store
