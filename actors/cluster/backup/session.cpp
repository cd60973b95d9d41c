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
  sources.clear();
  held.clear();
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
  self->request(directory, config.timeout, lookup_atom::value, shards::store_role(shard))
    .then([=, this](const caf::strong_actor_ptr& member) { take_view(shard, member); },
          [=, this](caf::error& e) { failed(shard, e); });
}

void session_state::take_view(std::uint32_t shard, const caf::strong_actor_ptr& member) {
  auto wrong = [=, this](caf::error& e) { failed(shard, e); };
  auto look_at = [=, this](store::mvcc::revision) {
    self->request(caf::actor_cast<store::viewable_actor>(member), config.timeout, state_atom::value)
      .then(
        [=, this](const store::shard_view& v) {
          held.push_back({v.state, v.group});
          sources.push_back({{shard, v.revision}, v.state});
          take_next();
        },
        wrong);
  };
  // What was acknowledged until now is applied here when this is answered.
  self->request(caf::actor_cast<store::store_actor>(member), config.timeout, read_atom::value).then(look_at, wrong);
}

void session_state::failed(std::uint32_t shard, const caf::error& e) {
  start_task(explain(shard, fmt::format("shard {}: {}", shard, text_of(e))));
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
  std::reverse(sources.begin(), sources.end());
  std::string revisions;
  for (auto& s : sources)
    revisions += fmt::format("{}{}:{}", revisions.empty() ? "" : ",", s.which.id, s.which.revision);
  spdlog::info("backup: begun revisions={}", revisions);
  auto now = std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
  file = std::make_unique<storage::backup::exporter>(storage::backup::header{now, config.about}, std::move(sources));
  sources.clear();
  auto me = caf::actor_cast<caf::actor_addr>(self);
  auto tell = [me](auto tag) {
    if (auto strong = caf::actor_cast<caf::strong_actor_ptr>(me))
      actors::notify(caf::actor_cast<caf::actor>(strong), tag);
  };
  to->begin([=] { tell(close_atom::value); }, [=] { tell(run_atom::value); });
  self->delayed_send(self, config.look_interval, tick_atom::value);
  write_more();
}

/// News that all is on its way may be old: what counts is how much waits now. Too much would end the stream.
void session_state::write_more() {
  while (file && to->pending() < config.ahead_bytes) {
    auto piece = file->next();
    if (!piece) return give_up(piece.error().text());
    if (!*piece) {
      to->finish();
      spdlog::info("backup: finished bytes={}", written);
      return self->quit();
    }
    written += (*piece)->size();
    if (!to->write(std::move(**piece))) return give_up("the client disconnected");
  }
}

void session_state::look() {
  auto wanted = [](const held_view& v) { return !v.state.expired() && v.group->recalled; };
  if (std::any_of(held.begin(), held.end(), wanted)) return give_up("the store member had to release its snapshot");
  self->delayed_send(self, config.look_interval, tick_atom::value);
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
          {"views", s.held.size()},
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
  self->send(self, retry_atom::value);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](retry_atom) { self->state.prepare(); },
      [=](run_atom) { self->state.write_more(); },
      [=](tick_atom) { self->state.look(); },
      [=](close_atom) { self->state.give_up("the client disconnected"); },
  };
}

} // namespace troupe::actors::backup
