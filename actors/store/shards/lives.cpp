#include "actors/framework/base/error.hpp"
#include "actors/store/shards/shards.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

// This process's members of volatile shards. Each life of such a member has an id of its own, which shard 0 gives out
// before it begins (policies/store/interface/volatile_group.hpp).
namespace troupe::actors::shards {

namespace cluster = policies::cluster;

namespace {

/// A change of the group as one of the map.
shards_state::map_change in_map(std::uint32_t shard, shards_state::group_change change) {
  return [=, change = std::move(change)](const shard_map& now) -> std::optional<shard_map> {
    auto* s = now.find(shard);
    auto next = s && s->in_memory ? change(*s->in_memory) : std::nullopt;
    if (!next) return std::nullopt;
    return cluster::with_group(now, shard, std::move(*next));
  };
}

bool has_vote(const cluster::volatile_group& g, std::uint64_t node) {
  return std::ranges::any_of(g.voters, [&](const auto& voters) {
    return std::ranges::any_of(voters, [&](std::uint64_t id) { return cluster::node_of(id) == node; });
  });
}

} // namespace

void shards_state::change_group(std::uint32_t shard, group_change change, std::function<void(bool)> then) {
  change_map(in_map(shard, std::move(change)), std::move(then));
}

/// Brings the member in line with the map: there is one, and it is of the group of now.
void shards_state::mind_life(std::uint32_t shard) {
  auto* s = map ? map->find(shard) : nullptr;
  if (!s || !s->in_memory) return;
  auto& l = lives[shard];
  if (l.changing) return;
  if (l.member == 0) {
    // A former host that still has a vote must record that it has lost its memory, or the group may wait for it.
    if (is_host(*s, config.store.self) || has_vote(*s->in_memory, config.store.self)) begin_life(shard);
    return;
  }
  if (cluster::member_of(*s->in_memory, config.store.self) != l.member)
    return end_life(shard, "the shard's Raft group no longer exists");
  if (l.leading && cluster::is_missed(*s->in_memory, l.member))
    change_group(
      shard, [member = l.member](const group& g) { return std::optional(cluster::with_answer(g, member)); },
      [](bool) {});
  if (auto member = own_member(shard))
    self->send(caf::actor_cast<store::upkeep_actor>(caf::actor_cast<caf::strong_actor_ptr>(member)),
               store::bound_atom::value, s->in_memory->reserved - cluster::revisions_margin);
}

void shards_state::begin_life(std::uint32_t shard) {
  lives[shard].changing = true;
  change_group(
    shard, [=, this](const group& g) { return std::optional(cluster::with_life(g, config.store.self, removed())); },
    [=, this](bool written) {
      auto* s = map ? map->find(shard) : nullptr;
      auto member = written && s ? cluster::member_of(*s->in_memory, config.store.self) : std::nullopt;
      auto& l = lives[shard];
      if (!member) {
        pause_life(shard, config.retry_delay);
        return;
      }
      l.member = *member;
      if (cluster::founds(*s->in_memory, *member))
        spdlog::info("shards: group_begins shard={} revision={} losses={}", shard, s->in_memory->begun_at,
                     s->in_memory->losses);
      open_files(*s, *member);
    });
}

/// The next one begins after that time.
void shards_state::pause_life(std::uint32_t shard, caf::timespan time) {
  lives[shard] = {0, true, 0};
  self->delayed_send(self, time, open_atom::value, shard);
}

/// What it remembers goes with it. `down` begins the next one.
void shards_state::end_life(std::uint32_t shard, std::string_view why) {
  spdlog::info("shards: life_ends shard={} why=\"{}\"", shard, why);
  lives[shard].changing = true;
  if (auto& who = running[shard]) caf::anon_send_exit(who, caf::exit_reason::user_shutdown);
}

/// Regularly: who misses a leader says so, and who leads keeps enough revisions reserved.
void shards_state::watch_over(const shards_status& all) {
  for (auto& [shard, status] : all.members) {
    auto* s = map->find(shard);
    auto found = lives.find(shard);
    if (!s || !s->in_memory || found == lives.end()) continue;
    auto& l = found->second;
    if (l.changing || l.member != status.self) continue;
    l.leading = status.leading;
    l.silent = status.leader == 0 ? l.silent + 1 : 0;
    const bool waits = l.silent * config.spread_interval >= config.leader_patience;
    if (waits && cluster::gives_up(*s->in_memory, l.member, removed())) {
      end_life(shard, "a majority of the shard's members is lost");
      continue;
    }
    change_group(
      shard,
      [=, member = l.member, newest = status.leading ? status.revision : 0](const group& g) {
        return std::optional(cluster::with_revisions(cluster::with_waiting(g, member, waits), newest));
      },
      [](bool) {});
  }
}

std::set<std::uint64_t> shards_state::removed() const {
  std::set<std::uint64_t> out;
  if (nodes)
    for (auto& n : *nodes)
      if (n.removed) out.insert(n.id);
  return out;
}

std::vector<std::uint64_t> shards_state::allowed_members(std::uint32_t shard) const {
  std::vector<std::uint64_t> out;
  auto* s = map ? map->find(shard) : nullptr;
  if (!s || !s->in_memory || !nodes) return out;
  for (auto& n : *nodes)
    if (auto member = cluster::member_of(*s->in_memory, n.id); member && n.has(cluster::component::store))
      out.push_back(*member);
  return out;
}

caf::result<bool> shards_state::note_ballot(std::uint32_t shard, const cluster::ballot& b) {
  auto promise = self->make_promise<bool>();
  // Voters change only when shard 0 itself has said that it knows.
  confirm_map(in_map(shard, [=](const group& g) { return cluster::with_voters(g, b); }),
              [=](bool written) mutable { promise.deliver(written); });
  return promise;
}

} // namespace troupe::actors::shards
