#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/store/interface/peer.hpp"
#include "actors/store/member/config.hpp"
#include "actors/store/member/log_writer.hpp"
#include "actors/store/member/replica.hpp"
#include "storage/engine/engine.hpp"
#include "storage/snapshot/snapshot.hpp"
#include <deque>
#include <memory>
#include <optional>

namespace troupe::actors::store {

// The two ends of a snapshot on its way. Both read or write a disk, so they run beside their shards.

struct shard_files;

struct snapshot_job {
  storage::raft::server_id from, to;
  storage::raft::term_number term;
  storage::raft::snapshot_meta meta;                 ///< of `view`
  std::shared_ptr<shard_files> files;                ///< into which the view looks
  std::shared_ptr<int> under_way;                    ///< held as long as the view is
  std::shared_ptr<const storage::engine::view> view; ///< last, as it goes first
  std::uint64_t stream = 0;
};

/// Sends a state to one member, a few pieces ahead of the answers. An answer names the piece that is wanted next, so a
/// link that was lost in between costs what was on it.
using snapshot_sender_actor = caf::typed_actor<
    /// The receiving member is reachable again.
    caf::reacts_to<peer_atom, member_actor>>;
struct snapshot_sender_state {
  static inline const char* name = "snapshot_sender";
  using self_pointer = stateful<snapshot_sender_state, snapshot_sender_actor::base>*;
  explicit snapshot_sender_state(self_pointer s) : self(s) {}
  void fill();
  /// Sends the unacknowledged pieces again, unless a request is in flight.
  void resend();
  void send(const shared<snapshot_piece>& p);
  void answered(std::uint32_t wanted);
  void failed(caf::error why);
  void finish(std::string error);

  self_pointer self;
  snapshot_job job;
  member_actor peer;
  snapshot_listener_actor shard;
  std::unique_ptr<storage::snapshot::exporter> source;
  std::deque<shared<snapshot_piece>> unanswered;
  std::uint32_t next = 0;
  bool complete = false; ///< the exporter has no more
  std::size_t in_flight = 0, window_size = 1;
  std::uint32_t failures = 0;
};
snapshot_sender_actor::behavior_type snapshot_sender(snapshot_sender_state::self_pointer self, snapshot_job job,
                                                     member_actor peer, snapshot_listener_actor shard);

/// Puts the pieces into an empty engine beside the shard's own, and tells the shard when all is on disk.
using snapshot_receiver_actor =
    caf::typed_actor<caf::replies_to<data_atom, shared<snapshot_piece>>::with<std::uint32_t>>;
struct snapshot_receiver_state {
  static inline const char* name = "snapshot_receiver";
  using self_pointer = stateful<snapshot_receiver_state, snapshot_receiver_actor::base>*;
  explicit snapshot_receiver_state(self_pointer s) : self(s) {}
  caf::result<std::uint32_t> take(const snapshot_piece& p);
  [[nodiscard]] caf::error begin(const snapshot_piece& p);
  void end(const snapshot_piece& p);

  self_pointer self;
  std::shared_ptr<shard_files> files;
  store_config config;
  snapshot_listener_actor shard;
  std::uint64_t stream = 0;
  std::uint32_t next = 0;
  storage::raft::snapshot_meta meta;
  std::shared_ptr<storage::engine::engine> engine;
  std::unique_ptr<storage::snapshot::importer> importer;
};
snapshot_receiver_actor::behavior_type snapshot_receiver(snapshot_receiver_state::self_pointer self,
                                                         std::shared_ptr<shard_files> files, store_config config,
                                                         snapshot_listener_actor shard);

/// Sends the state to members that are too far behind for the log, and receives and installs the leader's state.
class snapshot_transfer {
public:
  snapshot_transfer(replica& member, const store_config& config, const environment& env, const peer_table& peers)
      : member_(member), config_(config), env_(env), peers_(peers) {}

  void send(raft::server_id to);
  void peer_found(std::uint64_t id, const member_actor& peer);
  void sent(const snapshot_sent& done);
  [[nodiscard]] bool sending() const { return !senders_.empty(); }

  caf::result<std::uint32_t> receive(const shared<snapshot_piece>& piece, bool is_suspended);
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
  [[nodiscard]] bool is_impaired(raft::server_id member) const;

  replica& member_;
  const store_config& config_;
  const environment& env_;
  const peer_table& peers_;
  std::map<std::uint64_t, snapshot_sender_actor> senders_; ///< By the ID of the receiving member.
  snapshot_receiver_actor receiver_;                       ///< Null between two snapshots.
  std::uint64_t last_stream_ = 0;
  std::chrono::nanoseconds retry_impaired_at_{0};
  std::optional<raft::batch_number> install_after_, postponed_;
};

} // namespace troupe::actors::store
