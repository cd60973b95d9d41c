#pragma once
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/store/member/replica.hpp"

namespace troupe::actors::store {

/// Follows traced writes and reads through Raft. Turns and messages serve many requests, so they run untraced, and
/// this records a span for each traced request that they advance. It never affects Raft. If a cause is missing, as
/// with a peer of an older release, the request continues from its last span on this member.
class raft_tracer {
public:
  explicit raft_tracer(const replica& member);

  /// Makes the running span the cause of the entry.
  void proposed(raft::entry_id id);
  /// Notes the causes that travel with a message. `receiver` is the ID of the peer's actor.
  void sending(std::uint64_t receiver, const raft::envelope& message);
  /// Call this after Raft has processed the message.
  void received(const raft::envelope& message);
  /// Returns the cause of the first traced entry in this write to the log.
  [[nodiscard]] tracing::context write_started();
  void write_finished();
  /// Call this after Raft has learned of the write, which may complete a quorum.
  void persisted();
  /// Returns the later one of the entry's commit and its sync.
  [[nodiscard]] tracing::context cause_of(raft::entry_id id) const;

  void read_requested(raft::read_id id, const tracing::context& cause);
  /// Returns the new cause of a read for which Raft has a result.
  [[nodiscard]] tracing::context read_confirmed(raft::read_id id, const tracing::context& cause);

  /// Records a span without work, and returns it as the next cause.
  [[nodiscard]] tracing::context record(const tracing::context& cause, const char* name,
                                        tracing::category wait = tracing::category::queue) const;
  /// Names the shard in the running span.
  void describe() const;
  void expire();

private:
  using cause_list = std::vector<tracing::context>;
  struct traced_entry {
    raft::term_number term{};
    tracing::context appended{}, stored{}, latest{}, committed{};
  };
  struct traced_read {
    raft::server_id origin{};
    raft::read_id id = 0;
    std::uint64_t round = 0; ///< Of the heartbeats that confirm it
    tracing::context cause{};
  };
  /// What this member has already reported to a peer. Repetitions are not traced.
  struct peer_progress {
    raft::log_index stored{}, committed{};
    std::uint64_t round = 0;
  };

  void add_entry(raft::entry_id id, const tracing::context& cause);
  void add_read(const traced_read& added);
  void send_entries(std::uint64_t key, raft::log_index& reported, raft::log_index upto,
                    tracing::context traced_entry::* stage);
  void send_reads(std::uint64_t key, const raft::envelope& message);
  void receive_reads(const raft::envelope& message, const cause_list& causes);
  template <class Cause> void commit(Cause cause_for);

  const replica& member_;
  std::shared_ptr<tracing::span_buffer> spans_;
  std::map<raft::log_index, traced_entry> entries_;
  std::vector<raft::log_index> unwritten_, writing_;
  std::vector<traced_read> reads_;
  std::vector<traced_read> heartbeats_; ///< The leader's reads, until this member responds to their round
  std::map<raft::server_id, peer_progress> peers_;
  raft::log_index committed_{};
  std::uint64_t round_ = 0; ///< Of the last heartbeat that this member sent
};

} // namespace troupe::actors::store
