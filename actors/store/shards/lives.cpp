#include "actors/framework/base/error.hpp"
#include "actors/store/shards/shards.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

// This process's members of volatile shards. Each life of such a member has an id of its own, which shard 0 gives out
// before it begins (policies/store/interface/volatile_group.hpp).
namespace troupe::actors::shards {

namespace cluster = policies::cluster;

namespace {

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

/// Brings the member in line with the map: there is one, and it is of the group of now.
void local_members::mind_life(std::uint32_t shard) {
  auto* s = map_.find(shard);
  if (!s || !s->in_memory) return;
  auto& l = lives_[shard];
  if (l.changing) return;
  if (l.member == 0) {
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
  if (cluster::founds(*s->in_memory, *member))
    spdlog::info("shards: group_begins shard={} revision={} losses={}", shard, s->in_memory->begun_at,
                 s->in_memory->losses);
  open_files(*s, *member);
}

/// The next one begins after that time.
void local_members::pause_life(std::uint32_t shard, caf::timespan time) {
  lives_[shard] = {0, true, 0};
  host_.self->delayed_send(host_.self, time, open_atom::value, shard);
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
