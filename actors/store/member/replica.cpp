#include "actors/store/member/replica.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/member/replica_record.hpp"
#include "policies/framework/health/problems/raft_log_unreadable.hpp"
#include "policies/framework/health/problems/raft_message_invalid.hpp"
#include "policies/framework/health/problems/replica_failed.hpp"
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

namespace {

void keep_from_rejoining(shard_files& files) try {
  files.note_damage("the replica lacks writes that this node has acknowledged; it is an old copy");
  if (files.directory) mark_outdated(files.directory->path());
} catch (const std::runtime_error& error) {
  spdlog::error("store: not_marked_outdated why=\"{}\"", error.what());
}

} // namespace

caf::error store_stopped(errc code) { return make_error(code, "the store stopped"); }

replica::replica(shard_pointer self, std::shared_ptr<shard_files> files, std::unique_ptr<raft::fsm> fsm,
                 std::function<void(caf::error)> stop)
    : self_(self), files_(std::move(files)), fsm_(std::move(fsm)), stop_(std::move(stop)) {}

std::chrono::nanoseconds replica::now() const { return self_->clock().now().time_since_epoch(); }

caf::error replica::not_leader() const { return to_error(raft::error{raft::errc::not_leader, fsm_->leader()}); }

command_response replica::response() const {
  command_response out;
  out.header_revision = revision();
  return out;
}

bool replica::step(raft::server_id from, const raft::message& message) {
  const auto ok = fsm_->step(from, message);
  if (ok) return true;
  if (ok.error() == raft::step_errc::diverged) {
    // A heartbeat commits only entries that this member has acknowledged.
    const auto* heartbeat = std::get_if<raft::heartbeat>(&message);
    // Any leader contradicts a copy from the time when this member was the only voter.
    const bool outdated = (heartbeat && heartbeat->commit > fsm_->entries_log().last_index()) ||
                          fsm_->members().voters == std::vector{fsm_->id()};
    if (outdated) keep_from_rejoining(*files_);
    fail("step", outdated ? "the log lacks entries that this member has acknowledged"
                          : "a peer would overwrite a committed entry");
    return false;
  }
  health::reporter(*self_).record(health::raft_message_invalid, subject(),
                                  fmt::format("member {} sent an invalid Raft message", from.value));
  return true;
}

void replica::tick() {
  if (const auto index = fsm_->take_unreadable()) {
    const auto cause = fmt::format("cannot read the log from entry {}", index.value);
    files_->note_damage(cause);
    health::reporter(*self_).record(health::raft_log_unreadable, subject(), cause);
  }
  fsm_->tick();
}

void replica::wake() {
  if (turn_scheduled_ || stopped_) return;
  turn_scheduled_ = true;
  if (in_request_)
    turn_after_request_ = true;
  else
    self_->send(self_, run_atom::value);
}

bool replica::end_request() {
  in_request_ = false;
  if (!std::exchange(turn_after_request_, false)) return false;
  if (self_->mailbox().empty()) return true;
  self_->send(self_, run_atom::value);
  return false;
}

void replica::fail(std::string_view operation, std::string_view reason) {
  if (stopped_) return;
  spdlog::critical("store: shard_failed member={} doing={} why=\"{}\"", fsm_->id().value, operation, reason);
  health::reporter(*self_).record(health::replica_failed, subject(), fmt::format("{}: {}", operation, reason));
  stop_(make_error(errc::storage_failed, std::string(reason)));
}

} // namespace troupe::actors::store
