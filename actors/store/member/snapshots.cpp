#include "actors/store/member/snapshots.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/error.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

void snapshot_transfer::send(raft::server_id to) {
  if (senders_.contains(to.value)) return;
  auto& fsm = member_.fsm();
  const auto peer = peers_.find(to.value);
  const auto meta = fsm.describe({member_.kv().applied_index()});
  auto view = member_.kv().snapshot();
  if (!view) return member_.fail("snapshot", view.error().text());
  if (peer == peers_.end() || !meta) return fsm.snapshot_sent(to, raft::snapshot_outcome::failed);
  spdlog::info("store: snapshot_begun to={} index={}", to.value, meta->index.value);
  auto* self = member_.self();
  const auto& files = member_.files();
  const auto stream = meta->index.value << 16 ^ member_.next_ticket();
  snapshot_job job{{config_.self}, to, fsm.term(), *meta, files, files->hashing, std::move(*view), stream};
  senders_[to.value] = spawn_blocking(*self, env_, snapshot_sender, std::move(job), member_actor(peer->second),
                                      snapshot_listener_actor(self));
  report_exception(senders_[to.value], self->address(), [to](const caf::error& reason) {
    return caf::make_message(snapshot_sent_atom::value, snapshot_sent{to, text_of(reason)});
  });
}

void snapshot_transfer::peer_found(std::uint64_t id, const member_actor& peer) {
  if (auto sender = senders_.find(id); sender != senders_.end()) actors::notify(sender->second, peer_atom::value, peer);
}

void snapshot_transfer::sent(const snapshot_sent& done) {
  senders_.erase(done.to.value);
  if (member_.stopped()) return;
  if (done.error.empty()) spdlog::info("store: snapshot_sent to={}", done.to.value);
  else spdlog::warn("store: snapshot_failed to={} why=\"{}\"", done.to.value, done.error);
  if (!done.error.empty() && peers_.contains(done.to.value))
    health::reporter(*member_.self())
        .record(health::snapshot_not_sent, member_.subject(),
                fmt::format("cannot send a snapshot to member {}: {}", done.to.value, done.error));
  const auto outcome = done.error.empty() ? raft::snapshot_outcome::sent : raft::snapshot_outcome::failed;
  member_.fsm().snapshot_sent(done.to, outcome);
  member_.wake();
}

caf::result<std::uint32_t> snapshot_transfer::receive(const shared<snapshot_piece>& piece) {
  if (piece && piece->stream == last_stream_) return piece->number + 1; // The last response was lost.
  if (member_.stopped() || installing() || !piece)
    return make_error(errc::unavailable, "the member cannot accept a snapshot now");
  auto* self = member_.self();
  if (!receiver_) {
    receiver_ = spawn_blocking(*self, env_, snapshot_receiver, member_.files(), config_, snapshot_listener_actor(self));
    report_exception(receiver_, self->address(), [](const caf::error& reason) {
      return caf::make_message(snapshot_received_atom::value, snapshot_received{{}, {}, {}, 0, text_of(reason)});
    });
  }
  return self->delegate(receiver_, data_atom::value, piece);
}

void snapshot_transfer::received(const snapshot_received& done) {
  if (receiver_) member_.self()->send_exit(std::exchange(receiver_, nullptr), caf::exit_reason::user_shutdown);
  if (member_.stopped()) return;
  last_stream_ = done.stream;
  if (!done.error.empty()) {
    spdlog::warn("store: snapshot_refused from={} why=\"{}\"", done.from.value, done.error);
    health::reporter(*member_.self())
        .record(health::snapshot_failed, member_.subject(), "cannot store the leader's snapshot: " + done.error);
    return;
  }
  if (!member_.step(done.from, raft::install_snapshot{done.term, done.meta})) return;
  spdlog::info("store: snapshot_received from={} index={}", done.from.value, done.meta.index.value);
  member_.wake();
}

/// This blocks the thread for about 100 ms. That is acceptable because it is rare, and the member could not serve
/// requests during the switch anyway.
bool snapshot_transfer::install(raft::batch_number durable) {
  auto& files = *member_.files();
  files.looking->recalled = files.looking->open > 0;
  if (files.hashing.use_count() > 1 || files.looking->recalled) {
    postponed_ = durable;
    return false;
  }
  install_after_.reset();
  postponed_.reset();
  const auto ok = files.install_incoming(config_);
  if (!ok) member_.fail("install", ok.error().text());
  return ok.has_value();
}

void snapshot_transfer::stop() {
  for (const auto& [id, sender] : senders_) member_.self()->send_exit(sender, caf::exit_reason::user_shutdown);
  if (receiver_) member_.self()->send_exit(receiver_, caf::exit_reason::user_shutdown);
}

} // namespace troupe::actors::store
