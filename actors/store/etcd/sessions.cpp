#include "actors/store/etcd/sessions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/store/etcd/responses.hpp"
#include "storage/backup/writer.hpp"
#include <caf/send.hpp>

namespace troupe::actors::etcd {

namespace {

using pointer = stateful<keepalive_session_state, keepalive_session_actor::base>*;

void answer(pointer self, const identity& who, mvcc::lease_id id, const store::command_response& a) {
  pb::LeaseKeepAliveResponse out;
  stamp(who, a.header_revision, *out.mutable_header());
  out.set_id(id);
  out.set_ttl(a.ttl_seconds);
  self->state.stream->write(std::move(out));
}

} // namespace

keepalive_session_state::~keepalive_session_state() {
  if (stream) stream->finish(server_stopped());
}

keepalive_session_actor::behavior_type keepalive_session(pointer self, session_dependencies with,
                                                         std::shared_ptr<net::etcd::keepalive_stream> stream) {
  self->state.stream = stream;
  attach<pb::LeaseKeepAliveRequest>(self, with, *stream);
  stream->read();
  // Numbers only: this lives longer than the behavior, and handles would keep the two alive.
  tell_state(self, [store = with.store.id(), worker = with.worker.id()] {
    return api::json::object{{"store", store}, {"worker", worker}};
  });
  return {[self, with](data_atom, const std::shared_ptr<const pb::LeaseKeepAliveRequest>& r) {
            auto id = r->id();
            with.store_client(self->core()).execute(store::lease_keepalive{id})
              .then([self, who = with.who, id](const shared<store::command_response>& a) { answer(self, who, id, *a); },
                    [self, who = with.who, id](caf::error& e) {
                      auto s = to_status(e);
                      // To etcd a lease that does not exist is one with no time left.
                      if (s == to_status(mvcc::errc::lease_not_found)) return answer(self, who, id, {});
                      self->state.stream->finish(std::move(s));
                      self->quit();
                    });
          },
          [self](written_atom) { self->state.stream->read(); }, [self](close_atom) { self->quit(); }};
}

namespace backup = storage::backup;

/// Sends a backup: leases and all keys of the clients at one revision, page by page, each when the one before has gone
/// out.
class snapshot {
public:
  using pointer = stateful<snapshot_session_state, snapshot_session_actor::base>*;
  snapshot(pointer self, session_dependencies with, std::shared_ptr<net::etcd::snapshot_stream> stream)
      : self_(self), with_(std::move(with)), stream_(std::move(stream)) {}
  ~snapshot() { stream_->finish(server_stopped()); }

  void start() { start_task(send_piece()); }
  /// The piece before is on its way.
  void written() {
    if (!done_) return start_task(send_piece());
    stream_->finish({});
    self_->quit();
  }
  [[nodiscard]] api::json::object describe() const {
    return {{"store", with_.store.id()},
            {"revision", at_},
            {"writing", bool(file_)},
            {"gatheredBytes", file_ ? file_->pending_bytes() : 0},
            {"allRead", done_}};
  }

private:
  task<> send_piece() {
    constexpr std::size_t piece_bytes = 32 << 10;
    try {
      if (!file_) co_await add_header();
      do {
        co_await add_page();
      } while (!done_ && file_->pending_bytes() < piece_bytes);
      pb::SnapshotResponse out;
      out.set_blob(file_->take());
      stream_->write(std::move(out));
    } catch (const request_error& error) {
      stream_->finish(to_status(error.cause()));
      self_->quit();
    }
  }
  task<> add_header() {
    const auto shard = with_.store_client(self_->core());
    at_ = co_await shard.committed_revision();
    const store::command_request list_leases = store::lease_list{};
    const auto found = co_await shard.execute(list_leases);
    const auto now = std::chrono::duration_cast<std::chrono::seconds>(with_.environment->now().time_since_epoch());
    file_ = std::make_unique<backup::writer>(backup::header{now.count(), {}});
    file_->add(backup::shard{0, at_});
    for (const auto& lease : found->leases)
      file_->add(backup::lease{lease.first, lease.second});
  }
  task<> add_page() {
    constexpr std::int64_t page_keys = 64;
    mvcc::range_request range;
    range.keys = with_.config.keys.inside(next_, std::string(1, '\0'));
    range.at = at_;
    range.limit = page_keys;
    range.bytes_max = 1 << 20;
    range.skip_count = true;
    const auto page = co_await with_.store_client(self_->core()).range(std::move(range));
    for (auto& kv : page->kvs) {
      auto shown = *kv;
      shown.key = with_.config.keys.outside(kv->key);
      file_->add(shown);
    }
    done_ = !page->more;
    if (done_) co_return file_->end();
    next_ = std::string(with_.config.keys.outside(page->kvs.back()->key)) + '\0';
  }

  pointer self_;
  session_dependencies with_;
  std::shared_ptr<net::etcd::snapshot_stream> stream_;
  std::unique_ptr<backup::writer> file_; ///< once the leases are known
  mvcc::revision at_ = 0;
  std::string next_ = std::string(1, '\0');
  bool done_ = false;
};

snapshot_session_state::snapshot_session_state() = default;
snapshot_session_state::~snapshot_session_state() = default;

snapshot_session_actor::behavior_type snapshot_session(snapshot::pointer self, session_dependencies with,
                                                       std::shared_ptr<net::etcd::snapshot_stream> stream) {
  self->state.core = std::make_unique<snapshot>(self, with, stream);
  auto* core = self->state.core.get();
  attach<pb::SnapshotRequest>(self, with, *stream);
  core->start();
  tell_state(self, [core] { return core->describe(); });
  return {[](data_atom, const std::shared_ptr<const pb::SnapshotRequest>&) {},
          [core](written_atom) { core->written(); }, [self](close_atom) { self->quit(); }};
}

} // namespace troupe::actors::etcd
