#include "actors/store/interface/error.hpp"
#include "actors/store/member/backup_reader.hpp"
#include "actors/store/member/queries.hpp"
#include "actors/store/member/shard.hpp"
#include "policies/framework/tunable.hpp"

namespace troupe::actors::store {

namespace {

tl::expected<std::unique_ptr<raft::fsm>, std::string> start_raft(const store_dependencies& with,
                                                                 const store_config& config) {
  auto& kv = *with.files->state;
  // The previous actor may have stopped in the middle of a turn.
  if (auto ok = kv.reload(); !ok) return tl::unexpected(ok.error().text());
  raft::fsm_config settings;
  settings.id = {config.self};
  settings.heartbeat_ticks = config.heartbeat_ticks;
  settings.election_ticks = config.election_ticks;
  settings.election_spread_ticks = config.election_spread_ticks;
  settings.max_entry_bytes = config.request_bytes_max;
  settings.log_cache_bytes = config.log_cache_bytes;
  settings.max_message_bytes = tunable("raft.message_bytes", settings.max_message_bytes, 256);
  settings.max_inflight_messages = tunable("raft.inflight_messages", settings.max_inflight_messages, 1);
  settings.max_inflight_bytes = tunable("raft.inflight_bytes", settings.max_inflight_bytes, 1024);
  settings.max_uncommitted_bytes = tunable("raft.uncommitted_bytes", settings.max_uncommitted_bytes, 16'384);
  settings.max_apply_bytes = tunable("raft.apply_bytes", settings.max_apply_bytes, 1024);
  settings.max_unapplied_bytes = tunable("raft.unapplied_bytes", settings.max_unapplied_bytes, 4096);
  settings.max_waiting_reads = tunable("raft.waiting_reads", settings.max_waiting_reads, 4);
  auto source = std::make_shared<random_source>(with.environment->random());
  auto random = [source](std::uint64_t bound) {
    return std::uniform_int_distribution<std::uint64_t>(0, bound - 1)(*source);
  };
  auto& log = *with.files->log;
  auto fsm = raft::fsm::start(settings, log, {log.hard(), {kv.applied_index()}}, std::move(random));
  if (!fsm) return tl::unexpected(std::string("the raft log can't be used"));
  return std::move(*fsm);
}

} // namespace

/// Runs a handler, and then the turn that it has scheduled unless other messages can share that turn.
template <class Handler> auto shard::with_turn(Handler handle) {
  member_.begin_request();
  auto result = handle();
  if (member_.end_request()) run();
  return result;
}

template <class Response, class Handler> caf::result<shared<Response>> shard::serve(Handler handle) {
  return with_turn([&] {
    auto promise = self_->make_promise<shared<Response>>();
    handle(asker(promise));
    return promise;
  });
}

template <class Group, class Handler>
caf::result<group_answers> shard::serve_group(const Group& group, Handler handle) {
  if (group.requests.empty()) return group_answers{};
  return with_turn([&] {
    auto promise = self_->make_promise<group_answers>();
    auto responses = std::make_shared<answer_group>(promise, group.requests.size());
    for (std::size_t i = 0; i < group.requests.size(); ++i) handle(group.requests[i], asker(responses, i));
    return promise;
  });
}

shard_actor::behavior_type shard::make_behavior() {
  using txn = shared<mvcc::txn_request>;
  using range = shared<mvcc::range_request>;
  using command = shared<command_request>;
  return {
      [this](write_atom, const txn& request) {
        return serve<mvcc::txn_response>([&](asker caller) { write(request, std::move(caller), origin::client); });
      },
      [this](list_atom, const range& request) {
        const auto& sender = self_->current_sender(); // Making the promise moves it out of the message.
        const bool is_remote = sender && sender->node() != self_->node();
        return serve<mvcc::range_response>(
            [&](asker caller) { reads_.read_range(request, std::move(caller), is_remote); });
      },
      [this](write_atom, const write_group& group) {
        return serve_group(group, [this](const txn& r, asker caller) { write(r, std::move(caller), origin::client); });
      },
      [this](list_atom, const read_group& group) {
        return serve_group(group, [this](const range& r, asker caller) { reads_.read_range(r, std::move(caller)); });
      },
      [this](read_atom) { return with_turn([this] { return reads_.read_revision(); }); },
      [this](watch_atom, const shared<watch_request>& r, const subscriber_actor& to) { return watch(r, to); },
      [this](cancel_atom, std::uint64_t id) { watches_.cancel(self_->current_sender(), id); },
      [this](credit_atom, std::uint64_t id, std::uint32_t batches) {
        watches_.credit(self_->current_sender(), id, batches, member_.kv().current());
        schedule_catch_up();
      },
      [this](call_atom, const command& request) { return call(request, origin::client); },
      [this](call_atom, std::uint64_t term, const command& request) -> command_result {
        if (member_.stopped() || !member_.is_leader() || member_.fsm().term().value != term)
          return member_.not_leader();
        return call(request, origin::peer);
      },
      [this](bound_atom, mvcc::revision highest) { proposals_.set_revision_bound(highest); },
      [this](status_atom) {
auto result = status_of(member_);
  result.watches = watches_.size();
  result.waiting = proposals_.size();
  result.changing = membership_.changing();
return result;
},
      [this](state_atom) { return view_of(member_, snapshots_.installing()); },
      [this](load_atom) {
        return caf::actor(spawn_blocking(*self_, *env_, backup_reader, viewable_actor(self_), self_->current_sender()));
      },
      [this](peer_atom, const shared<raft::envelope>& message) {
        if (member_.stopped() || !message || message->to.value != config_.self) return;
        // Only `snapshot_transfer` may announce a snapshot to Raft, because this message would lack the state.
        if (std::holds_alternative<raft::install_snapshot>(message->body)) return;
        member_.begin_request();
        if (member_.step(message->from, message->body)) member_.wake();
        if (member_.end_request()) run();
      },
      [this](forward_atom, const txn& request) {
        return serve<mvcc::txn_response>([&](asker caller) { write(request, std::move(caller), origin::peer); });
      },
      [this](forward_atom, const command& request) { return call(request, origin::peer); },
      [this](peer_atom, std::uint64_t id, const member_actor& peer) { peer_changed(id, peer); },
      [this](written_atom, const write_done& done) {
        // The next sync and the responses must not wait for the mailbox.
        if (!member_.stopped() && log_written(done)) run();
      },
      [this](written_atom, const trim_done& done) { trimmer_.trimmed(done); },
      [this](written_atom, const snapshot_sent& done) { snapshots_.sent(done); },
      [this](written_atom, const snapshot_received& done) { snapshots_.received(done); },
      [this](data_atom, const shared<snapshot_piece>& piece) { return snapshots_.receive(piece); },
      [this](run_atom) { run(); },
      [this](tick_atom) { tick(); },
      [this](retry_atom) { catch_up(); },
  };
}

store_state::store_state() = default;
store_state::~store_state() = default;

shard_actor::behavior_type store(shard_pointer self, store_dependencies with, store_config config) {
  const auto give_up = [self](std::string reason) {
    self->quit(make_error(errc::storage_failed, std::move(reason)));
    return shard_actor::behavior_type::make_empty_behavior();
  };
  if (with.files->log_failed()) return give_up("the raft log failed and must be reopened");
  const auto writer_id = with.files->take_over();
  auto fsm = start_raft(with, config);
  if (!fsm) return give_up(fsm.error());
  self->state.core = std::make_unique<shard>(self, std::move(with), std::move(config), std::move(*fsm), writer_id);
  return self->state.core->start();
}

} // namespace troupe::actors::store
