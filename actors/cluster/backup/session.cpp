#include "actors/cluster/backup/session.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/stores.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

namespace cluster = policies::cluster;

/// Whether what was read by the one map is where the other one says. Volatile shards note much else in it.
bool same_places(const shards::shard_map& a, const shards::shard_map& b) {
  return a.types == b.types && a.shards.size() == b.shards.size() && !cluster::unfinished(b);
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

} // namespace

void session_state::ask_map(std::function<void(const shared<shards::shard_map>&)> then) {
  auto wrong = [this](caf::error& e) { start_task(explain(0, "cannot read the shard map: " + text_of(e))); };
  self->request(directory, config.timeout, lookup_atom::value, std::string(shards::shards_role))
    .then(
      [=, this](const caf::strong_actor_ptr& found) {
        self->request(caf::actor_cast<shards::shards_actor>(found), config.timeout, read_atom::value)
          .then([=](const shared<shards::shard_map>& newest, store::mvcc::revision) { then(newest); }, wrong);
      },
      wrong);
}

void session_state::prepare() {
  for (const auto& each : std::exchange(sources, {})) self->send_exit(each.reader, caf::exit_reason::user_shutdown);
  ask_map([this](const shared<shards::shard_map>& found) {
    if (cluster::unfinished(*found)) {
      if (self->clock().now() < until) return self->delayed_send(self, config.retry_delay, retry_atom::value);
      return refuse(described(*found) + "; try again when 'troupe store shards' shows no move");
    }
    map = found;
    missing.clear();
    for (auto& s : map->shards) missing.push_back(s.id);
    take_next();
  });
}

void session_state::take_next() {
  if (missing.empty())
    return ask_map([this](const shared<shards::shard_map>& now) {
      if (same_places(*map, *now)) write_all();
      else prepare();
    });
  auto shard = missing.back();
  missing.pop_back();
  start_task(take_view(shard));
}

task<> session_state::take_view(std::uint32_t shard) {
  const auto role = shards::store_role(shard);
  try {
    const auto found = co_await self->request(directory, config.timeout, lookup_atom::value, role);
    // When this returns, the member has applied every write that was acknowledged until now.
    co_await self->request(caf::actor_cast<store::store_actor>(found), config.timeout, read_atom::value);
    const auto member = caf::actor_cast<store::backup_source_actor>(found);
    const auto started = co_await self->request(member, config.timeout, load_atom::value);
    const auto reader = caf::actor_cast<store::backup_reader_actor>(started);
    const auto head = co_await self->request(reader, config.timeout, open_atom::value);
    self->monitor(reader);
    sources.push_back({shard, reader, head});
  } catch (const request_error& error) {
    co_return start_task(explain(shard, fmt::format("shard {}: {}", shard, text_of(error.cause()))));
  }
  take_next();
}

/// Without a quorum, a read fails with one of several errors or times out. Only the member's status shows the cause.
task<> session_state::explain(std::uint32_t shard, std::string error) {
  constexpr std::chrono::milliseconds timeout{500};
  const auto role = shards::store_role(shard);
  try {
    const auto found = co_await self->request(directory, timeout, lookup_atom::value, role);
    const auto member = caf::actor_cast<store::store_actor>(found);
    const auto status = co_await self->request(member, timeout, status_atom::value);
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
  file = std::make_unique<storage::backup::writer>(storage::backup::header{now, config.about});
  auto me = caf::actor_cast<caf::actor_addr>(self);
  auto tell = [me](auto tag) {
    if (auto strong = caf::actor_cast<caf::strong_actor_ptr>(me))
      actors::notify(caf::actor_cast<caf::actor>(strong), tag);
  };
  to->begin([=] { tell(close_atom::value); }, [=] { tell(run_atom::value); });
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
      const auto reader = sources.back().reader;
      const auto piece = co_await self->request(reader, config.timeout, read_atom::value);
      for (const auto& kv : piece->kvs) file->add(*kv);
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
          {"shardsToView", s.missing.size()},
          {"views", s.sources.size()},
          {"writing", bool(s.file)},
          {"writtenBytes", s.written},
          {"unsentBytes", s.to->pending()}};
}

} // namespace

caf::behavior session(session_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                      session_config config, outlet_ptr to) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = std::move(directory);
  s.config = std::move(config);
  s.to = std::move(to);
  s.until = self->clock().now() + s.config.patience;
  self->set_down_handler([self](caf::down_msg& down) { self->state.reader_stopped(down); });
  self->send(self, retry_atom::value);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](retry_atom) { self->state.prepare(); },
      [=](run_atom) { start_task(self->state.write_more()); },
      [=](close_atom) { self->state.give_up("the client disconnected"); },
  };
}

} // namespace troupe::actors::backup
