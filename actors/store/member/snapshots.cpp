#include "actors/store/member/snapshots.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/member/shard_files.hpp"
#include "policies/framework/health/problems/snapshot_failed.hpp"
#include "policies/framework/health/problems/snapshot_not_sent.hpp"
#include "policies/framework/tunable.hpp"
#include "storage/raft/encoding.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

namespace {

constexpr std::size_t piece_bytes = 256 << 10, window = 4;
constexpr auto answer_limit = std::chrono::seconds(5);
constexpr auto retry_pause = std::chrono::milliseconds(300);
constexpr std::uint32_t failures_max = 40; ///< some twelve seconds without the member

} // namespace

void snapshot_sender_state::fill() {
  while (!complete && unanswered.size() < window_size) {
    auto chunk = source->next();
    if (!chunk) return finish(chunk.error().text());
    snapshot_piece p;
    p.stream = job.stream;
    p.from = job.from.value;
    p.term = job.term.value;
    p.number = next++;
    if (p.number == 0) p.meta = storage::raft::encode(job.meta);
    if (*chunk) p.chunk = std::move(**chunk);
    else p.last = complete = true;
    unanswered.push_back(share(std::move(p)));
    send(unanswered.back());
  }
}

void snapshot_sender_state::send(const shared<snapshot_piece>& p) {
  ++in_flight;
  auto on_response = [this, sent_at = self->clock().now()](std::uint32_t wanted) {
    // On a slow link, the last pieces of a full window would time out and be sent twice.
    const bool is_quick = self->clock().now() - sent_at < std::chrono::seconds(1);
    window_size = is_quick ? std::min<std::size_t>(window_size + 1, tunable("snapshot.window", window)) : 1;
    answered(wanted);
  };
  self->request(peer, caf::timespan{answer_limit}, data_atom::value, p)
      .then(std::move(on_response), [this](caf::error& e) { failed(std::move(e)); });
}

void snapshot_sender_state::answered(std::uint32_t wanted) {
  --in_flight;
  failures = 0;
  while (!unanswered.empty() && unanswered.front()->number < wanted) unanswered.pop_front();
  if (unanswered.empty() && complete) return finish({});
  fill();
  resend(); // A piece may have been lost.
}

void snapshot_sender_state::resend() {
  if (in_flight == 0)
    for (auto& p : unanswered) send(p);
}

void snapshot_sender_state::failed(caf::error why) {
  --in_flight;
  if (code_of(why) != errc::none) return finish(text_of(why)); // The member refuses it.
  if (++failures > tunable("snapshot.retries", failures_max, 2)) return finish("the member did not respond");
  if (in_flight == 0) self->after("resend", caf::timespan{retry_pause}, [this] { resend(); });
}

void snapshot_sender_state::finish(std::string error) {
  self->send(shard, snapshot_sent_atom::value, snapshot_sent{job.to, std::move(error)});
  self->quit();
}

namespace {

api::json::object describe(const snapshot_sender_state& s) {
  return {{"shard", s.job.files->shard},
          {"to", s.job.to.value},
          {"index", s.job.meta.index.value},
          {"piecesRead", s.next},
          {"allRead", s.complete},
          {"unanswered", s.unanswered.size()},
          {"failures", s.failures}};
}

api::json::object describe(const snapshot_receiver_state& s) {
  return {{"shard", s.config.shard},
          {"index", s.meta.index.value},
          {"pieces", s.next},
          {"open", bool(s.importer)}};
}

} // namespace

snapshot_sender_actor::behavior_type snapshot_sender(snapshot_sender_state::self_pointer self, snapshot_job job,
                                                     member_actor peer, snapshot_listener_actor shard) {
  auto& s = self->state;
  s.peer = std::move(peer);
  s.shard = std::move(shard);
  s.source = std::make_unique<storage::snapshot::exporter>(job.view, storage::mvcc::state::families(),
                                                           storage::raft::encode(job.meta),
                                                           tunable("snapshot.piece_bytes", piece_bytes, 4096));
  s.job = std::move(job);
  self->defer("send_pieces", [&s] { s.fill(); });
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](peer_atom, const member_actor& again) { self->state.peer = again; },
  };
}

caf::error snapshot_receiver_state::begin(const snapshot_piece& p) {
  auto described = storage::raft::decode_snapshot_meta(p.meta);
  if (!described) return make_error(errc::invalid_argument, "the snapshot metadata is invalid");
  importer.reset();
  engine.reset();
  auto made = files->make_incoming(config);
  if (!made) return make_error(errc::storage_failed, made.error().text());
  meta = *described;
  stream = p.stream;
  next = 0;
  engine = std::move(*made);
  importer = std::make_unique<storage::snapshot::importer>(*engine, storage::mvcc::state::families());
  return {};
}

caf::result<std::uint32_t> snapshot_receiver_state::take(const snapshot_piece& p) {
  if (p.stream != stream && p.number == 0)
    if (auto bad = begin(p)) return bad;
  if (p.stream != stream || !importer)
    return make_error(errc::invalid_argument, "the first chunk of the snapshot was not received");
  if (p.number != next) return next;
  if (p.last) {
    ++next;
    end(p);
    return next;
  }
  auto chunk = storage::snapshot::parse(p.chunk);
  if (!chunk) return make_error(errc::invalid_argument, chunk.error().text());
  if (auto ok = importer->accept(chunk->value); !ok) {
    importer.reset();
    return make_error(errc::storage_failed, ok.error().text());
  }
  return ++next;
}

void snapshot_receiver_state::end(const snapshot_piece& p) {
  snapshot_received done{{p.from}, {p.term}, meta, p.stream, {}};
  bool whole = importer->finished();
  importer.reset();
  engine.reset();
  if (!whole) done.error = "the snapshot is truncated";
  else if (auto ok = files->complete_incoming(config, meta.index.value); !ok) done.error = ok.error().text();
  self->send(shard, snapshot_received_atom::value, std::move(done));
}

snapshot_receiver_actor::behavior_type snapshot_receiver(snapshot_receiver_state::self_pointer self,
                                                         std::shared_ptr<shard_files> files, store_config config,
                                                         snapshot_listener_actor shard) {
  auto& s = self->state;
  s.files = std::move(files);
  s.config = std::move(config);
  s.shard = std::move(shard);
  tell_state(self, [self] { return describe(self->state); });
  return {[=](data_atom, const shared<snapshot_piece>& p) -> caf::result<std::uint32_t> {
    --self->state.files->incoming_pieces;
    if (!p) return make_error(errc::invalid_argument, "the snapshot chunk is missing");
    return self->state.take(*p);
  }};
}

bool snapshot_transfer::is_impaired(raft::server_id member) const {
  return env_.fitness()->is_peer_impaired(policies::cluster::node_of(member.value));
}

void snapshot_transfer::send(raft::server_id to) {
  if (senders_.contains(to.value)) return;
  auto& fsm = member_.fsm();
  if (is_impaired(to) && member_.now() < retry_impaired_at_)
    return fsm.snapshot_sent(to, raft::snapshot_outcome::failed);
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
  if (!done.error.empty() && is_impaired(done.to)) // That host reports the cause itself.
    retry_impaired_at_ = member_.now() + std::chrono::seconds(10);
  else if (!done.error.empty() && peers_.contains(done.to.value))
    health::reporter(*member_.self())
        .record(health::snapshot_not_sent, member_.subject(),
                fmt::format("cannot send a snapshot to member {}: {}", done.to.value, done.error));
  const auto outcome = done.error.empty() ? raft::snapshot_outcome::sent : raft::snapshot_outcome::failed;
  member_.fsm().snapshot_sent(done.to, outcome);
  member_.wake();
}

caf::result<std::uint32_t> snapshot_transfer::receive(const shared<snapshot_piece>& piece, bool is_suspended) {
  constexpr int waiting_pieces_max = 16; // The sender repeats its pieces while the receiver waits for the disk.
  if (piece && piece->stream == last_stream_) return piece->number + 1; // The last response was lost.
  auto& waiting = member_.files()->incoming_pieces;
  if (!receiver_) waiting = 0;
  if (member_.stopped() || installing() || !piece || is_suspended || waiting >= waiting_pieces_max)
    return make_error(errc::unavailable, "the member cannot accept a snapshot now");
  auto* self = member_.self();
  if (!receiver_) {
    receiver_ = spawn_blocking(*self, env_, snapshot_receiver, member_.files(), config_, snapshot_listener_actor(self));
    report_exception(receiver_, self->address(), [](const caf::error& reason) {
      return caf::make_message(snapshot_received_atom::value, snapshot_received{{}, {}, {}, 0, text_of(reason)});
    });
  }
  ++waiting;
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
