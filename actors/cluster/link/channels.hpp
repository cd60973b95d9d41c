#pragma once
#include "actors/framework/base/handle.hpp"
#include "actors/store/interface/peer.hpp"
#include "net/link/connection.hpp"
#include <atomic>
#include <caf/node_id.hpp>
#include <map>
#include <mutex>

namespace troupe::actors::link {

/// The channels of this process: each link to a control-plane node is one, as long as it lasts.
class channels final : public store::channels, public std::enable_shared_from_this<channels> {
public:
  void open(const store::member_actor& member) override;
  [[nodiscard]] bool carry(const store::member_actor& to, const storage::raft::envelope& message,
                           bool may_wait) override;

  /// For the links actor: what such a peer may be heard by, and that the link to its process is up or down.
  [[nodiscard]] net::link::hearer hearer();
  void joined(const caf::node_id& process, net::link::channel_ptr link);
  void left(const caf::node_id& process);

  /// Limits the received messages in each member's mailbox. Further ones are dropped, which Raft tolerates.
  void set_inbox_limit(std::size_t bytes) { inbox_limit_ = bytes; }
  [[nodiscard]] std::size_t inbox_bytes();
  /// Returns whether a received message was dropped since the previous call.
  [[nodiscard]] bool take_overflow() { return has_overflowed_.exchange(false); }

private:
  struct inbox {
    weak_handle<store::member_actor> member;
    std::shared_ptr<std::atomic<std::size_t>> bytes;
  };
  void arrived(std::uint64_t to, std::string_view said);

  std::mutex mutex_;
  std::map<caf::node_id, net::link::channel_ptr> links_;
  std::map<std::uint64_t, inbox> members_; ///< by actor id
  std::atomic<std::size_t> inbox_limit_{64U << 20};
  std::atomic<bool> has_overflowed_{false};
};

} // namespace troupe::actors::link
