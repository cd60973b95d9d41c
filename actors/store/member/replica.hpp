#pragma once
#include "actors/framework/base/error.hpp"
#include "actors/store/member/store.hpp"
#include "storage/mvcc/overlay.hpp"
#include "storage/raft/fsm.hpp"
#include <functional>
#include <map>

namespace troupe::actors::store {

namespace raft = storage::raft;
using shard_pointer = stateful<store_state, shard_actor::base>*;
using command_result = caf::result<shared<command_response>>;

/// A command that waits for an event in the shard.
struct pending_command {
  response_promise<shared<command_response>> promise;
  std::chrono::nanoseconds deadline;
};

[[nodiscard]] caf::error store_stopped(errc code = errc::storage_failed);

/// One member's Raft state machine and files, and the scheduling of its turns. In a turn (`shard::run`), the shard
/// carries out all that Raft has ready.
class replica {
public:
  /// `fail` calls `stop`.
  replica(shard_pointer self, std::shared_ptr<shard_files> files, std::unique_ptr<raft::fsm> fsm,
          std::function<void(caf::error)> stop);

  [[nodiscard]] shard_pointer self() const { return self_; }
  [[nodiscard]] std::chrono::nanoseconds now() const;
  [[nodiscard]] raft::fsm& fsm() const { return *fsm_; }
  [[nodiscard]] const std::shared_ptr<shard_files>& files() const { return files_; }
  /// Do not keep the result: installing a snapshot replaces the state.
  [[nodiscard]] mvcc::state& kv() const { return *files_->state; }
  /// The Lease renewals that are only in memory.
  [[nodiscard]] mvcc::overlay& overlay() { return overlay_; }
  /// The newest revision, including those renewals.
  [[nodiscard]] mvcc::revision revision() const { return overlay_.current(kv()); }

  [[nodiscard]] bool is_leader() const { return fsm_->role() == raft::role_kind::leader; }
  [[nodiscard]] caf::error not_leader() const;
  /// A response that has only the current revision.
  [[nodiscard]] command_response response() const;
  /// Numbers forwarded requests and snapshot streams.
  [[nodiscard]] std::uint64_t next_ticket() { return ++tickets_; }

  /// Passes a peer's message to Raft. Returns false if that stopped the shard.
  bool step(raft::server_id from, const raft::message& message);

  /// Advances Raft's clock, and reports a log entry that Raft could not read.
  void tick();
  /// Names the shard in health problems.
  [[nodiscard]] std::string subject() const { return "store/" + std::to_string(files_->shard); }

  /// Schedules a turn behind the messages in the mailbox, so that they share it.
  void wake();
  void begin_turn() { turn_scheduled_ = false; }
  /// Between these two calls, `wake` sends no message. `end_request` returns true if the caller must run the turn now,
  /// which it does if no other message could share the turn.
  void begin_request() { in_request_ = true; }
  [[nodiscard]] bool end_request();

  [[nodiscard]] bool stopped() const { return stopped_; }
  void set_stopped() { stopped_ = true; }
  /// Logs a storage failure and stops the shard.
  void fail(std::string_view operation, std::string_view reason);

private:
  shard_pointer self_;
  std::shared_ptr<shard_files> files_;
  std::unique_ptr<raft::fsm> fsm_; ///< Reads the log in `files_`.
  std::function<void(caf::error)> stop_;
  std::uint64_t tickets_ = 0;
  bool turn_scheduled_ = false, in_request_ = false, turn_after_request_ = false, stopped_ = false;
  mvcc::overlay overlay_;
};

/// The other members that are reachable, by ID.
using peer_table = std::map<std::uint64_t, member_actor>;

} // namespace troupe::actors::store
