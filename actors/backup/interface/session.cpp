#include "actors/backup/interface/session.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/cluster/interface/join_identity.hpp"
#include "policies/framework/health/problems/backup_incomplete.hpp"
#include "policies/store/interface/repair.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

class http_answer final : public outlet {
public:
  explicit http_answer(apiserver::http_exchange_ptr x) : exchange_(std::move(x)) {}

  void refuse(const api::status& why) override { apiserver::respond_status(exchange_->responder, why); }
  void begin(std::function<void()> on_closed, std::function<void()> on_drained) override {
    auto fields = apiserver::answer_headers("application/octet-stream");
    fields.set("Cache-Control", "no-store"); // It carries keys.
    constexpr std::size_t pending_bytes_max = 32 << 20; // A piece holds at least one value whole.
    stream_ = exchange_->responder.stream(200, std::move(fields), pending_bytes_max);
    stream_.on_close(std::move(on_closed));
    stream_.on_drained(std::move(on_drained));
  }
  bool write(std::string piece) override { return stream_.write(std::move(piece)).has_value(); }
  [[nodiscard]] std::size_t pending() const override { return stream_.pending(); }
  void finish() override { stream_.finish(); }

private:
  apiserver::http_exchange_ptr exchange_;
  net::http::stream_writer stream_;
};

} // namespace

outlet_ptr answer_to(const apiserver::http_exchange_ptr& exchange) { return std::make_shared<http_answer>(exchange); }

namespace {

namespace cluster = policies::cluster;

/// Whether what was read by the one map is where the other one says. Volatile shards note much else in it.
bool same_places(const shards::shard_map& a, const shards::shard_map& b) {
  return a.types == b.types && a.shards.size() == b.shards.size() && a.moves == b.moves;
}

/// What the map waits for.
std::string described(const shards::shard_map& map) {
  std::string out;
  for (auto& m : map.moves)
    out += fmt::format("{}{} is being moved from shard {} to {}", out.empty() ? "" : ", ", m.type, m.from, m.to);
  for (auto& s : map.shards)
    if (s.founder != 0) out += fmt::format("{}shard {} is starting", out.empty() ? "" : ", ", s.id);
  return out;
}

void add_key(storage::backup::writer& file, const shards::shard_map& map, std::uint32_t shard,
             store::mvcc::key_value kv) {
  if (cluster::is_surplus_copy(map, shard, kv.key)) return;
  if (shard == 0 && kv.key == cluster::shard_map_key && cluster::unfinished(map))
    kv.value = store::mvcc::make_bytes(encode(cluster::without_pending_work(map)));
  file.add(kv);
}

struct source_client : basic_client<store::backup_source_actor> {
  using basic_client::basic_client;
  task<store::backup_reader_actor> start_reader() const {
    const auto reader = co_await request(load_atom::value);
    co_return caf::actor_cast<store::backup_reader_actor>(reader); // The released message has an untyped handle.
  }
};

struct reader_client : basic_client<store::backup_reader_actor> {
  using basic_client::basic_client;
  auto open() const { return request(open_atom::value); }
  auto next_piece() const { return request(read_atom::value); }
};

} // namespace

task<shared<shards::shard_map>> session_state::read_map() const {
  const auto manager = co_await directory::client(self->core(), directory, config.timeout).find(roles::shard_manager);
  const auto current = co_await shards::client(self->core(), manager, config.timeout).current_map();
  co_return std::get<0>(current);
}

task<> session_state::prepare() {
  std::optional<std::uint32_t> shard; // Unset while the map is being read
  try {
    for (;;) {
      for (const auto& each : sources)
        if (each.reader) self->send_exit(each.reader, caf::exit_reason::user_shutdown);
      sources.clear();
      const auto before = co_await read_map();
      const bool is_busy = cluster::unfinished(*before);
      if (is_busy && self->clock().now() < until)
        co_return retry_timer.restart(config.retry_delay);
      map = before;
      shards_left = map->shards.size();
      while (shards_left > 0) {
        shard = map->shards[--shards_left].id;
        co_await take_view_or_omit(shard.value());
      }
      shard.reset();
      // A move that waits for a lost shard never finishes, so the backup has its type where that is served.
      const auto blocks = [this](const source& s) { return !s.reader && cluster::waits_for(*map, s.shard); };
      if (is_busy && std::ranges::none_of(sources, blocks))
        co_return refuse(described(*before) + "; try again when 'troupe store shards' shows no move");
      const auto after = co_await read_map();
      map = after;
      if (same_places(*before, *after)) co_return write_all();
    }
  } catch (const request_error& error) {
    const auto step = shard ? fmt::format("shard {}", *shard) : std::string("cannot read the shard map");
    start_task(explain(shard.value_or(0), step + ": " + error.what()));
  }
}

task<> session_state::take_view_or_omit(std::uint32_t shard) {
  const bool is_expendable = cluster::is_expendable(*map, shard);
  const auto timeout = is_expendable ? config.timeout / 2 : config.timeout;
  try {
    co_await take_view(shard, timeout);
  } catch (const request_error& error) {
    if (!is_expendable) throw;
    health::reporter(*self).record(
        health::backup_incomplete, roles::store_shard(shard).name(),
        fmt::format("a backup omits this shard, which is volatile or has only Events: {}", error.what()));
    store::command_response empty;
    empty.header_revision = cluster::revision_ceiling(*map, *map->find(shard));
    sources.push_back({shard, {}, share(std::move(empty))});
  }
}

task<> session_state::take_view(std::uint32_t shard, caf::timespan timeout) {
  auto& core = self->core();
  const auto member = co_await directory::client(core, directory, timeout).find(roles::store_shard(shard));
  // When this returns, the member has applied every write that was acknowledged until now.
  co_await store::client(core, member, timeout).committed_revision();
  const source_client backups(core, member, config.timeout);
  const auto reader = co_await backups.start_reader();
  const auto head = co_await reader_client(core, reader, config.timeout).open();
  self->monitor(reader);
  sources.push_back({shard, reader, head});
}

/// Without a quorum, a read fails with one of several errors or times out. Only the member's status shows the cause.
task<> session_state::explain(std::uint32_t shard, std::string error) {
  constexpr std::chrono::milliseconds timeout{500};
  try {
    const auto member = co_await directory::client(self->core(), directory, timeout).find(roles::store_shard(shard));
    const auto status = co_await store::client(self->core(), member, timeout).status();
    if (status.leader == 0)
      error = "the store has no quorum. Run 'troupe store members' to see which members are unreachable, and start "
              "them. To back up this node without a quorum, stop it and pass --data-dir";
  } catch (const request_error& unknown) {
    spdlog::debug("backup: no_status shard={} error=\"{}\"", shard, unknown.what());
  }
  refuse(error);
}

void session_state::write_all() {
  std::string revisions;
  for (auto s = sources.rbegin(); s != sources.rend(); ++s)
    revisions += fmt::format("{}{}:{}", revisions.empty() ? "" : ",", s->shard, s->head->header_revision);
  spdlog::info("backup: begun revisions={}", revisions);
  auto now = std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
  if (auto identity = policies::joining::decode_cluster_identity(config.about)) {
    for (auto s = sources.rbegin(); s != sources.rend(); ++s)
      if (!s->reader) identity->omitted_shards.push_back(s->shard);
    if (!identity->omitted_shards.empty()) config.about = policies::joining::encode(*identity);
  }
  file = std::make_unique<storage::backup::writer>(storage::backup::header{now, config.about});
  const weak_handle<backup_session_actor> me(self);
  to->begin([me] { me.notify(close_atom::value); }, [me] { me.notify(outlet_drained_atom::value); });
  start_task(write_more());
}

/// News that all is on its way may be old: what counts is how much waits now. Too much would end the stream.
task<> session_state::write_more() {
  if (!file || std::exchange(fetching, true)) co_return;
  try {
    while (!sources.empty() && to->pending() < config.ahead_bytes) {
      if (const auto head = std::exchange(sources.back().head, {})) {
        file->add(storage::backup::shard{sources.back().shard, head->header_revision});
        for (const auto& [id, seconds] : head->leases) file->add(storage::backup::lease{id, seconds});
      }
      const reader_client reader(self->core(), sources.back().reader, config.timeout);
      auto piece = share(store::mvcc::range_response{});
      if (sources.back().reader) piece = co_await reader.next_piece();
      for (const auto& kv : piece->kvs) add_key(*file, *map, sources.back().shard, *kv);
      if (!piece->more) sources.pop_back();
      if (sources.empty()) file->end();
      written += file->pending_bytes();
      if (file->pending_bytes() > 0 && !to->write(file->take())) co_return give_up("the client disconnected");
    }
  } catch (const request_error& error) {
    co_return give_up(text_of(error.cause()));
  }
  fetching = false;
  if (!sources.empty()) co_return;
  to->finish();
  spdlog::info("backup: finished bytes={}", written);
  self->quit();
}

/// A reader that has sent its last piece stops without an error.
void session_state::reader_stopped(const caf::down_msg& down) {
  const bool is_needed = std::ranges::any_of(sources, [&](auto& s) { return s.reader.address() == down.source; });
  if (!down.reason || !is_needed) return;
  if (file) give_up(text_of(down.reason));
  else refuse(text_of(down.reason));
}

void session_state::refuse(const std::string& why) {
  spdlog::warn("backup: refused why=\"{}\"", why);
  to->refuse(api::service_unavailable("the cluster cannot be backed up now: " + why));
  self->quit();
}

/// The client sees that the answer is cut off.
void session_state::give_up(std::string_view why) {
  spdlog::warn("backup: broken_off bytes={} why=\"{}\"", written, why);
  self->quit();
}

namespace {

api::json::object describe(const session_state& s) {
  return {{"mapChange", s.map ? s.map->changes : -1},
          {"shardsToView", s.shards_left},
          {"views", s.sources.size()},
          {"writing", bool(s.file)},
          {"writtenBytes", s.written},
          {"unsentBytes", s.to->pending()}};
}

} // namespace

backup_session_actor::behavior_type session(session_state::self_pointer self, environment_ptr env,
                                            directory::directory_actor directory, session_config config,
                                            outlet_ptr to) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = std::move(directory);
  s.config = std::move(config);
  s.to = std::move(to);
  s.until = self->clock().now() + s.config.patience;
  self->set_down_handler([self](caf::down_msg& down) { self->state.reader_stopped(down); });
  self->defer("prepare", [&s] { start_task(s.prepare()); });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](outlet_drained_atom) { start_task(self->state.write_more()); },
      [=](close_atom) { self->state.give_up("the client disconnected"); },
  };
}

} // namespace troupe::actors::backup
