#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/store/interface/transport.hpp"
#include "actors/store/member/autopilot.hpp"
#include "actors/store/member/replica_record.hpp"
#include "actors/store/member/store.hpp"
#include "actors/store/shards/shards.hpp"
#include "policies/store/interface/saved_state.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// This process's members of the shards.
namespace troupe::actors::shards {

namespace {

using supervisor::child_spec;

using opener_actor = caf::typed_actor<caf::reacts_to<open_atom>>;
struct opener_state {
  static inline const char* name = "shard_opener";
};

/// `first` is the directory of shard 0. Without `create`, only an existing replica is opened.
opened_files open_replica(const store::store_config& config, const std::string& first, bool create) {
  if (!create && (config.path.empty() || !std::filesystem::exists(config.path))) return {};
  const bool durable = !config.path.empty() && !config.forgetful;
  const auto recorded = durable ? store::recorded_replicas(first) : std::nullopt;
  const bool created_before = recorded && recorded->contains(config.shard);
  const auto missing = durable ? store::missing_part_of_replica(config.path) : "";
  if (policies::cluster::action_for({created_before, missing.empty()}) == policies::cluster::replica_action::reject)
    return {nullptr, missing};
  auto found = store::open_shard(config);
  if (!found) return {nullptr, found.error().text()};
  if (durable && !created_before) store::record_replicas(first, {config.shard});
  return {std::move(*found), {}};
}

/// Opening a store reads and syncs.
opener_actor::behavior_type opener(stateful<opener_state, opener_actor::base>* self, const store::store_config& config,
                                   const std::string& first, bool create, const caf::actor& answer_to) {
  self->send(self, open_atom::value);
  return {[=](open_atom) {
    opened_files out;
    try {
      out = open_replica(config, first, create);
    } catch (const std::exception& e) {
      out.error = e.what();
    }
    actors::notify(answer_to, open_atom::value, config.shard, std::move(out));
    self->quit();
  }};
}

/// `member`: the id of this process's member, of a volatile shard.
store::store_config config_of(const shards_config& all, const shard_map& map, const policies::cluster::shard& s,
                              std::uint64_t member) {
  auto out = all.store;
  out.shard = s.id;
  if (!out.path.empty()) out.path += fmt::format("-{}", s.id);
  if (s.in_memory) {
    auto& g = *s.in_memory;
    out.forgetful = true;
    out.self = member;
    out.join = !policies::cluster::founds(g, member);
    out.begin_revision = g.begun_at;
    for (auto& type : types_elsewhere(map, s.id)) out.closed_prefixes.push_back("/registry/" + type + "/");
    out.revision_bound = g.reserved - policies::cluster::revisions_margin;
    return out;
  }
  // Only while nobody has seen the group at work one node may start it, or a lost disk would make a second group.
  out.join = s.founder != out.self;
  return out;
}

child_spec pilot(directory::directory_actor directory, std::uint32_t shard, std::uint64_t id, caf::actor_addr ballots) {
  return {.name = fmt::format("autopilot/{}", shard), .make = [=](caf::event_based_actor* parent) {
            store::autopilot_settings settings;
            settings.shard = shard;
            settings.member = id;
            settings.ballots = caf::actor_cast<store::ballots_actor>(ballots);
            return caf::actor(parent->spawn(store::autopilot, directory, settings));
          }};
}

child_spec member(environment_ptr env, directory::directory_actor directory, std::shared_ptr<store::shard_files> files,
                  store::store_config config, std::uint32_t shard) {
  return {.name = store_role(shard), .make = [=](caf::event_based_actor* parent) {
            auto carrier = parent->spawn(store::transport, directory, shard);
            store::store_dependencies with{env, files, caf::actor_cast<store::peer_actor>(carrier)};
            auto made = parent->spawn(store::store, std::move(with), config);
            made->attach_functor([carrier] { caf::anon_send_exit(carrier, caf::exit_reason::user_shutdown); });
            parent->send(directory, offer_atom::value, store::member_role(shard, config.self),
                         caf::actor_cast<caf::strong_actor_ptr>(made));
            return caf::actor_cast<caf::actor>(made);
          },
          // A disk that failed is not better at the next try: the files are opened anew.
          .restart = {.rule = policies::supervision::restart_rule::on_failure, .failures_max = 1}};
}

} // namespace

void shards_state::map_changed() {
  members.follow(*map);
  route();
  if (!config.has_store) return;
  for (const auto& s : map->shards) {
    if (s.in_memory) mind_life(s.id);
    if (s.in_memory || s.id == 0) continue;
    if (is_host(s, config.store.self) && closed.erase(s.id) > 0) running.erase(s.id);
    if (running.try_emplace(s.id).second) open(s.id);
  }
  if (!ticking && map->shards.size() > 1) {
    ticking = true;
    self->delayed_send(self, config.spread_interval, tick_atom::value);
  }
}

bool shards_state::is_host(const policies::cluster::shard& s, std::uint64_t node) const {
  if (s.hosts.empty() || s.hosts.contains(node)) return true;
  return nodes && policies::cluster::hosts_of(s, *nodes).contains(node);
}

store::store_actor shards_state::own_member(std::uint32_t shard) const {
  if (shard == 0) return config.has_store ? members.find(0) : store::store_actor{};
  const auto found = own.find(shard);
  return found == own.end() ? store::store_actor{} : found->second.handle;
}

void shards_state::track_own_member(std::uint32_t shard, std::uint64_t id) {
  const dependencies needs(self, directory);
  auto& local = own[shard];
  if (!local.role.empty()) needs.forget(local.role);
  local = {.role = store::member_role(shard, id), .handle = {}};
  needs.bind(local.role, local.handle, [this, shard, &local] {
    local.settled = false;
    // A restarted member of a volatile shard does not know which revisions were reserved since its life began.
    if (local.handle) mind_life(shard);
    route();
  });
}

void shards_state::open(std::uint32_t shard) {
  auto* known = map ? map->find(shard) : nullptr;
  if (!known || running[shard]) return;
  if (!known->in_memory) return open_files(*known, 0);
  lives.erase(shard); // Its pause is over.
  mind_life(shard);
}

void shards_state::open_files(const policies::cluster::shard& s, std::uint64_t member) {
  // A former host may still have a vote, so it runs its member until the group has removed it.
  const bool create = s.in_memory || is_host(s, config.store.self);
  spawn_blocking(*self, *env, opener, config_of(config, *map, s, member), config.store.path, create,
                 caf::actor_cast<caf::actor>(self));
}

void shards_state::opened(std::uint32_t shard, const opened_files& found) {
  auto* known = map ? map->find(shard) : nullptr;
  if (!known) return;
  if (found.error.empty()) health::reporter(*self).clear("ReplicaUnavailable", store_role(shard));
  if (!found.files && found.error.empty()) {
    closed.insert(shard);
    return map_changed();
  }
  if (!found.files) {
    spdlog::error("shards: open_failed shard={} error=\"{}\"", shard, found.error);
    health::reporter(*self).raise(
        {"ReplicaUnavailable", store_role(shard), "cannot open the replica: " + found.error,
         "Put the shard's directory back or repair its disk. If the data is lost, remove this "
         "node and join it again, or restore a backup."},
        std::chrono::seconds(3));
    if (known->in_memory) pause_life(shard, config.reopen_delay);
    else self->delayed_send(self, config.reopen_delay, open_atom::value, shard);
    return;
  }
  spdlog::info("shards: member_started shard={}", shard);
  supervisor::supervisor_config c{store_role(shard), {}};
  auto settings = config_of(config, *map, *known, known->in_memory ? lives[shard].member : 0);
  const auto id = settings.self;
  track_own_member(shard, id);
  c.children.push_back(member(env, directory, found.files, std::move(settings), shard));
  c.children.push_back(pilot(directory, shard, id, known->in_memory ? self->address() : caf::actor_addr{}));
  auto& slot = running[shard];
  slot = self->spawn(supervisor::supervisor, std::move(c));
  self->monitor(slot);
  if (!known->in_memory) return;
  lives[shard].changing = false;
  mind_life(shard); // Its group may have ended meanwhile.
}

/// Stops the member on a former host once the group has removed it. Its files stay: if the shard returns, a member
/// that had forgotten its log and its votes could help an outdated one to win an election.
task<> shards_state::retire(std::uint32_t shard, std::uint64_t id) {
  const auto other = members.find(shard);
  if (!other || other == own_member(shard)) co_return;
  try {
    co_await self->request(other, config.timeout, read_atom::value); // Now its status is current.
    const auto status = co_await self->request(other, config.timeout, status_atom::value);
    if (status.changing || std::ranges::find(status.members, id, &store::store_member::id) != status.members.end())
      co_return;
  } catch (const request_error&) {
    co_return; // The next tick tries again.
  }
  const auto* known = map->find(shard);
  if (!known || is_host(*known, config.store.self) || !running[shard] || !retiring.insert(shard).second) co_return;
  spdlog::info("shards: member_retired shard={}", shard);
  if (known->in_memory) end_life(shard, "the shard has moved to other hosts");
  else self->send_exit(running[shard], caf::exit_reason::user_shutdown);
}

void shards_state::down(const caf::down_msg& message) {
  std::erase_if(subscribers, [&](auto& s) { return s.address() == message.source; });
  for (auto& [shard, who] : running) {
    if (!who || who.address() != message.source) continue;
    who = nullptr;
    const auto current = lives.find(shard);
    const bool is_volatile = current != lives.end();
    if (retiring.erase(shard) > 0 && !is_volatile) {
      closed.insert(shard);
      return map_changed();
    }
    const bool had_to_go = is_volatile && current->second.changing;
    if (!had_to_go) spdlog::error("shards: member_ended shard={} error=\"{}\"", shard, text_of(message.reason));
    if (is_volatile) pause_life(shard, had_to_go ? caf::timespan{0} : config.reopen_delay);
    else self->delayed_send(self, config.reopen_delay, open_atom::value, shard);
  }
}

void shards_state::stop(caf::error why) {
  for (auto& [shard, who] : running)
    if (who) caf::anon_send_exit(who, caf::exit_reason::user_shutdown);
  running.clear();
  self->quit(std::move(why));
}

} // namespace troupe::actors::shards
