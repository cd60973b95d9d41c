#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/store/member/autopilot.hpp"
#include "actors/store/shards/shards.hpp"
#include "policies/framework/health/problems/replica_unavailable.hpp"
#include "policies/framework/health/problems/shard_replica_unavailable.hpp"
#include "policies/store/interface/volatile_loss.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// This process's members of the shards.
namespace troupe::actors::shards {

namespace {

using supervisor::child_spec;

struct opener_state {
  static inline const char* name = "shard_opener";
};

/// Opening a store reads and syncs.
task_actor::behavior_type opener(stateful<opener_state, task_actor::base>* self, const store::store_config& config,
                                 const shards_shell& answer_to) {
  self->defer("open_shard", [=] {
    opened_files out;
    try {
      auto files = store::open_shard(config);
      if (files) out.files = std::move(*files);
      else out.error = files.error().text();
    } catch (const std::exception& e) {
      out.error = e.what();
    }
    actors::notify(answer_to, open_atom::value, config.shard, std::move(out));
    self->quit();
  });
  return no_messages();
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

child_spec pilot(directory::directory_actor directory, std::uint32_t shard, std::uint64_t id,
                 const weak_handle<store::ballots_actor>& ballots, const environment_ptr& env) {
  return {.name = fmt::format("autopilot/{}", shard), .make = [=](caf::event_based_actor* parent) {
            store::autopilot_settings settings;
            settings.shard = shard;
            settings.member = id;
            settings.fitness = env->fitness();
            settings.ballots = ballots.lock();
            return parent->spawn(store::autopilot, directory, settings);
          }};
}

namespace cluster = policies::cluster;

using group = map_tracker::group;

/// The caller need not know the outcome, because the next check repeats a change that has failed.
task<> try_change(map_tracker& map, std::uint32_t shard, map_tracker::group_change change) {
  co_await map.change_group(shard, std::move(change));
}

bool has_vote(const cluster::volatile_group& g, std::uint64_t node) {
  return std::ranges::any_of(g.voters, [&](const auto& voters) {
    return std::ranges::any_of(voters, [&](std::uint64_t id) { return cluster::node_of(id) == node; });
  });
}

} // namespace

api::json::object local_members::describe() const {
  return listed(running_, [](auto& each) {
    return api::json::object{{"shard", each.first}, {"supervisor", each.second ? each.second.id() : 0}};
  });
}

void local_members::reconcile() {
  for (const auto& s : map_.current()->shards) {
    if (s.in_memory) mind_life(s.id);
    if (s.in_memory || s.id == 0) continue;
    if (host_.is_local(s) && closed_.erase(s.id) > 0) running_.erase(s.id);
    if (running_.try_emplace(s.id).second) open(s.id);
  }
}

void local_members::mark_closed(std::uint32_t shard) {
  closed_.insert(shard);
  changed_();
  reconcile(); // The shard may have returned to this host.
}

store::store_actor local_members::find(std::uint32_t shard) const {
  if (shard == 0) return host_.config.has_store ? host_.members.find(0) : store::store_actor{};
  const auto found = own_.find(shard);
  return found == own_.end() ? store::store_actor{} : store::store_actor(found->second.handle);
}

void local_members::track(std::uint32_t shard, std::uint64_t id) {
  const dependencies needs(host_.self, host_.directory);
  auto& local = own_[shard];
  if (local.id != 0) needs.forget(roles::own_store_member(shard, local.id));
  local = {.id = id, .handle = {}};
  needs.bind(roles::own_store_member(shard, id), local.handle, [this, shard, &local] {
    // A restarted member of a volatile shard does not know which revisions were reserved since its life began.
    if (local.handle) mind_life(shard);
    changed_();
  });
}

void local_members::open(std::uint32_t shard) {
  auto* known = map_.find(shard);
  if (!known || running_[shard]) return;
  if (!known->in_memory) return start_replica(*known);
  lives_.erase(shard); // Its pause is over.
  mind_life(shard);
}

/// A former host may still have a vote, so it runs its member until the group has removed it.
void local_members::start_replica(const policies::cluster::shard& s) {
  track(s.id, host_.config.store.self);
  const auto config = config_of(host_.config, *map_.current(), s, 0);
  store::replica_settings settings{host_.config.replicas, config, {}, s, host_.nodes};
  running_[s.id] = store::spawn_replica_manager(*host_.self, host_.env, host_.directory, std::move(settings));
  host_.self->monitor(running_[s.id]);
}

void local_members::opened(std::uint32_t shard, const opened_files& found) {
  auto* known = map_.find(shard);
  if (!known) return;
  const auto name = roles::store_shard(shard).name();
  if (!found.files) {
    spdlog::error("shards: open_failed shard={} error=\"{}\"", shard, found.error);
    health::reporter(*host_.self)
        .raise(health::shard_replica_unavailable, name, "cannot open the replica: " + found.error);
    return pause_life(shard, host_.config.reopen_delay);
  }
  health::reporter(*host_.self).clear(health::replica_unavailable, name);
  spdlog::info("shards: member_started shard={}", shard);
  supervisor::supervisor_config c{name, {}};
  const auto settings = config_of(host_.config, *map_.current(), *known, lives_[shard].member);
  track(shard, settings.self);
  c.children.push_back(store::member_child(host_.env, host_.directory, found.files, settings));
  c.children.push_back(pilot(host_.directory, shard, settings.self, store::ballots_actor(host_.self), host_.env));
  auto& slot = running_[shard];
  slot = host_.self->spawn(supervisor::supervisor, std::move(c));
  host_.self->monitor(slot);
  lives_[shard].changing = false;
  mind_life(shard); // Its group may have ended meanwhile.
}

/// Stops the member on a former host once the group has removed it. Its files stay: if the shard returns, a member
/// that had forgotten its log and its votes could help an outdated one to win an election.
task<> local_members::retire(std::uint32_t shard, std::uint64_t id) {
  const auto other = host_.members.find(shard);
  if (!other || other == find(shard)) co_return;
  try {
    co_await host_.client_of(other).committed_revision(); // Now its status is current.
    const auto status = co_await host_.client_of(other).status();
    if (status.changing || std::ranges::find(status.members, id, &store::store_member::id) != status.members.end())
      co_return;
  } catch (const request_error&) {
    co_return; // The next tick tries again.
  }
  const auto* known = map_.find(shard);
  if (!known || host_.is_local(*known) || !running_[shard] || !retiring_.insert(shard).second) co_return;
  spdlog::info("shards: member_retired shard={}", shard);
  if (known->in_memory) end_life(shard, "the shard has moved to other hosts");
  else host_.self->send_exit(running_[shard], caf::exit_reason::user_shutdown);
}

void local_members::down(const caf::down_msg& message) {
  for (auto& [shard, who] : running_) {
    if (!who || who.address() != message.source) continue;
    who = nullptr;
    const auto current = lives_.find(shard);
    const bool is_volatile = current != lives_.end();
    if ((retiring_.erase(shard) > 0 || !message.reason) && !is_volatile) return mark_closed(shard);
    const bool had_to_go = is_volatile && current->second.changing;
    if (!had_to_go) spdlog::error("shards: member_ended shard={} error=\"{}\"", shard, text_of(message.reason));
    if (is_volatile) pause_life(shard, had_to_go ? caf::timespan{0} : host_.config.reopen_delay);
    else host_.self->after("open_shard", host_.config.reopen_delay, [this, id = shard] { open(id); });
  }
}

void local_members::stop() {
  for (auto& [shard, who] : running_)
    if (who) caf::anon_send_exit(who, caf::exit_reason::user_shutdown);
  running_.clear();
}

// This process's members of volatile shards. Each life of such a member has an id of its own, which shard 0 gives out
// before it begins (policies/store/interface/volatile_group.hpp).

/// Brings the member in line with the map: there is one, and it is of the group of now.
void local_members::mind_life(std::uint32_t shard) {
  auto* s = map_.find(shard);
  if (!s || !s->in_memory) return;
  auto& l = lives_[shard];
  if (l.changing) return;
  if (l.member == 0) {
    if (running_.contains(shard) && running_.at(shard)) return end_life(shard, "the shard has become volatile");
    // A former host that still has a vote must record that it has lost its memory, or the group may wait for it.
    if (host_.is_local(*s) || has_vote(*s->in_memory, host_.config.store.self)) start_task(begin_life(shard));
    return;
  }
  if (cluster::member_of(*s->in_memory, host_.config.store.self) != l.member)
    return end_life(shard, "the shard's Raft group no longer exists");
  if (l.leading && cluster::is_missed(*s->in_memory, l.member))
    start_task(try_change(map_, shard, [id = l.member](const group& g) { return cluster::with_answer(g, id); }));
  if (const auto member = own_.find(shard); member != own_.end())
    host_.self->send(member->second.handle, store::bound_atom::value,
                     s->in_memory->reserved - cluster::revisions_margin);
}

task<> local_members::begin_life(std::uint32_t shard) {
  lives_[shard].changing = true;
  const map_tracker::group_change add_life = [this](const group& g) {
    return cluster::with_life(g, host_.config.store.self, removed());
  };
  const bool written = co_await map_.change_group(shard, add_life);
  const auto* s = map_.find(shard);
  const auto member = written && s ? cluster::member_of(*s->in_memory, host_.config.store.self) : std::nullopt;
  if (!member) co_return pause_life(shard, host_.config.retry_delay);
  lives_[shard].member = *member;
  if (cluster::founds(*s->in_memory, *member)) {
    spdlog::info("shards: group_begins shard={} revision={} losses={}", shard, s->in_memory->begun_at,
                 s->in_memory->losses);
    if (auto loss = cluster::volatile_loss(*map_.current(), shard, roles::store_shard(shard).name())) {
      spdlog::warn("shards: volatile_data_lost shard={} reason=\"most of its voters stopped, so it starts empty\"",
                   shard);
      health::reporter(*host_.self).record(std::move(*loss));
    }
  }
  spawn_blocking(*host_.self, *host_.env, opener, config_of(host_.config, *map_.current(), *s, *member),
                 shards_shell(host_.self));
}

/// The next one begins after that time.
void local_members::pause_life(std::uint32_t shard, caf::timespan time) {
  lives_[shard] = {0, true, 0};
  host_.self->after("open_shard", time, [this, id = shard] { open(id); });
}

/// What it remembers goes with it. `down` begins the next one.
void local_members::end_life(std::uint32_t shard, std::string_view why) {
  spdlog::info("shards: life_ends shard={} why=\"{}\"", shard, why);
  lives_[shard].changing = true;
  if (auto& who = running_[shard]) caf::anon_send_exit(who, caf::exit_reason::user_shutdown);
}

/// Regularly: who misses a leader says so, and who leads keeps enough revisions reserved.
void local_members::watch_over(const shards_status& all) {
  for (auto& [shard, status] : all.members) {
    auto* s = map_.find(shard);
    auto found = lives_.find(shard);
    if (!s || !s->in_memory || found == lives_.end()) continue;
    auto& l = found->second;
    if (l.changing || l.member != status.self) continue;
    l.leading = status.leading;
    l.silent = status.leader == 0 ? l.silent + 1 : 0;
    const bool waits = l.silent * host_.config.spread_interval >= host_.config.leader_patience;
    if (waits && cluster::gives_up(*s->in_memory, l.member, removed())) {
      end_life(shard, "a majority of the shard's members is lost");
      continue;
    }
    const auto newest = status.leading ? status.revision : 0;
    start_task(try_change(map_, shard, [waits, newest, id = l.member](const group& g) {
      return cluster::with_revisions(cluster::with_waiting(g, id, waits), newest);
    }));
    if (l.leading) mind_life(shard); // It may have become the leader since the last change of the map.
  }
}

std::set<std::uint64_t> local_members::removed() const {
  std::set<std::uint64_t> out;
  if (host_.nodes)
    for (auto& n : *host_.nodes)
      if (n.removed) out.insert(n.id);
  return out;
}

} // namespace troupe::actors::shards
