#include "actors/framework/base/inspect.hpp"
#include "actors/store/etcd/sessions.hpp"
#include "actors/store/etcd/status.hpp"
#include "storage/backup/writer.hpp"
#include <caf/send.hpp>

namespace troupe::actors::etcd {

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
