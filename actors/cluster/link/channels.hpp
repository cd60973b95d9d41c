#pragma once
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/tracing.hpp"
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
  struct remote_member {
    caf::node_id process{};
    std::uint64_t actor = 0;
  };
  [[nodiscard]] std::shared_ptr<tracing::span_buffer> spans();
  [[nodiscard]] remote_member sender_of(std::uint64_t to, const storage::raft::envelope& message);
  void causes_arrived(std::string_view encoded);
  void arrived(std::uint64_t to, std::string_view said);

  std::mutex mutex_;
  std::map<caf::node_id, net::link::channel_ptr> links_;
  std::map<std::uint64_t, inbox> members_; ///< by actor id
  /// A frame does not name its sender, so this has the receivers of sent ones, by local actor and member ID.
  std::map<std::pair<std::uint64_t, std::uint64_t>, remote_member> remote_members_;
  std::weak_ptr<tracing::span_buffer> spans_;
  std::atomic<std::size_t> inbox_limit_{64U << 20};
  std::atomic<bool> has_overflowed_{false};
};

} // namespace troupe::actors::link
