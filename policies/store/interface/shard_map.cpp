#include "policies/store/interface/shard_map.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

shard_map with(shard_map map, std::optional<encryption> wanted) {
  if (map.encrypted == wanted) return map;
  map.encrypted = std::move(wanted);
  ++map.changes;
  return map;
}

} // namespace

std::string_view key_for(const shard_map& map, std::string_view type) {
  if (!map.encrypted || !map.encrypted->types.contains(std::string(type))) return {};
  return map.encrypted->key;
}

shard_map with_encryption(shard_map map, std::string key, std::set<std::string> types, bool key_needs_keyring) {
  const bool needs_keyring = key_needs_keyring || (map.encrypted && map.encrypted->needs_keyring);
  return with(std::move(map), encryption{std::move(key), std::move(types), needs_keyring});
}

shard_map with_plain_values(shard_map map) {
  if (!map.encrypted) return map;
  auto types = map.encrypted->types;
  return with_encryption(std::move(map), {}, std::move(types));
}

shard_map without_encryption(shard_map map) { return with(std::move(map), std::nullopt); }

namespace {

constexpr std::string_view pods = "pods", leases = "leases.coordination.k8s.io", events = "events";

shard_move* find_move(shard_map& map, std::string_view type) {
  auto found = std::find_if(map.moves.begin(), map.moves.end(), [&](auto& m) { return m.type == type; });
  return found == map.moves.end() ? nullptr : &*found;
}

/// The shard that a type is in or on its way to.
std::uint32_t goal_of(const shard_map& map, std::string_view type) {
  auto* move = map.move_of(type);
  return move ? move->to : shard_of(map, type);
}

bool goes_to_memory(const shard_map& map, std::string_view type) {
  auto* s = map.find(goal_of(map, type));
  return s && s->in_memory;
}

/// Why a type should not be lost; empty if it may be.
std::string worth_of(std::string_view type) {
  if (type == events) return {};
  if (type == leases)
    return "leader election depends on leases: if a volatile shard loses them, two leaders can be active for a few "
           "seconds";
  return fmt::format("a volatile shard can lose all of its data, and {} are not recreated automatically", type);
}

/// A shard other than 0 that has nothing, or has one of `welcome` only; 0 if there is none.
std::uint32_t free_shard(const shard_map& map, const std::set<std::string_view>& welcome) {
  for (auto& s : map.shards) {
    if (s.id == 0 || s.in_memory) continue;
    auto foreign = [&](const std::string& type) { return !welcome.contains(type) && goal_of(map, type) == s.id; };
    bool taken = std::any_of(map.types.begin(), map.types.end(), [&](auto& t) { return foreign(t.first); }) ||
                 std::any_of(map.moves.begin(), map.moves.end(), [&](auto& m) { return foreign(m.type); });
    if (!taken) return s.id;
  }
  return 0;
}

} // namespace

const shard* shard_map::find(std::uint32_t id) const {
  auto found = std::find_if(shards.begin(), shards.end(), [&](auto& s) { return s.id == id; });
  return found == shards.end() ? nullptr : &*found;
}

const shard_move* shard_map::move_of(std::string_view type) const {
  return find_move(const_cast<shard_map&>(*this), type); // Looks only.
}

whereabouts where_of(const shard_map& map, std::string_view type) {
  whereabouts out;
  if (auto at = map.types.find(std::string(type)); at != map.types.end())
    out = {at->second.shard, at->second.since, at->second.until, at->second.moves, {}};
  if (auto* move = map.move_of(type); move && move->phase == move_phase::copying) out.fence = move->fence;
  return out;
}

shard_map with_shard(shard_map map, std::uint64_t founder) {
  map.shards.push_back({map.shards.back().id + 1, founder});
  ++map.changes;
  return map;
}

shard_map with_volatile_shard(shard_map map) {
  map = with_shard(std::move(map), 0);
  map.shards.back().in_memory.emplace();
  return map;
}

error_or<shard_map> with_move(shard_map map, const std::string& type, std::uint32_t to, loss how) {
  auto bad = [](std::string why) { return tl::make_unexpected(std::move(why)); };
  auto* target = map.find(to);
  if (!target) return bad(fmt::format("there is no shard {}; create one with 'troupe store shards add'", to));
  if (type == "services")
    return bad(
        "services must stay in shard 0: their IP addresses are allocated in transactions with another key there");
  if (auto* move = map.move_of(type)) {
    if (move->to == to) return map;
    return bad(fmt::format("{} is being moved to shard {}; try again when the move has finished", type, move->to));
  }
  auto from = shard_of(map, type);
  if (from == to) return map;
  if (auto why = worth_of(type); target->in_memory && how == loss::refused && !why.empty())
    return bad(why + "; use --allow-loss to accept this risk");
  map.moves.push_back({type, from, to, move_phase::begun, 0});
  ++map.changes;
  return map;
}

error_or<shard_map> with_large_layout(shard_map map, std::uint64_t founder) {
  const std::vector<std::vector<std::string_view>> groups{{pods}, {leases, events}};
  for (auto& group : groups) {
    auto to = goes_to_memory(map, group.front()) ? 0 : goal_of(map, group.front());
    if (to == 0) to = free_shard(map, {group.begin(), group.end()});
    if (to == 0) {
      map = with_shard(std::move(map), founder);
      to = map.shards.back().id;
    }
    for (auto& type : group) {
      if (goes_to_memory(map, type)) continue;
      auto next = with_move(std::move(map), std::string(type), to);
      if (!next) return next;
      map = std::move(*next);
    }
  }
  return map;
}

shard_map with_running(shard_map map, std::uint32_t id) {
  for (auto& s : map.shards)
    if (s.id == id && s.founder != 0) s.founder = 0, ++map.changes;
  return map;
}

shard_map with_attempt(shard_map map, std::string_view type) {
  if (auto* move = find_move(map, type); move && move->phase == move_phase::copying) ++map.changes;
  return map;
}

shard_map with_fence(shard_map map, std::string_view type, std::int64_t fence) {
  if (auto* move = find_move(map, type); move && move->phase == move_phase::begun) {
    move->phase = move_phase::copying;
    move->fence = fence;
    ++map.changes;
  }
  return map;
}

shard_map with_placed(shard_map map, std::string_view type, std::int64_t since) {
  if (auto* move = find_move(map, type); move && move->phase == move_phase::copying) {
    move->phase = move_phase::placed;
    map.types[move->type] = {move->to, since, move->fence, where_of(map, type).moves + 1};
    ++map.changes;
  }
  return map;
}

shard_map with_moved(shard_map map, std::string_view type) {
  if (auto* move = find_move(map, type); move && move->phase == move_phase::placed) {
    std::erase_if(map.moves, [&](auto& m) { return m.type == type; });
    ++map.changes;
  }
  return map;
}

shard_map with_group(shard_map map, std::uint32_t id, volatile_group group) {
  for (auto& s : map.shards) {
    if (s.id != id || !s.in_memory || *s.in_memory == group) continue;
    s.in_memory = std::move(group);
    ++map.changes;
    break;
  }
  return map;
}

shard_map with_reserved(shard_map map, std::uint32_t id, std::int64_t revision) {
  auto* s = map.find(id);
  if (!s || !s->in_memory) return map;
  auto group = with_revisions(*s->in_memory, revision);
  return with_group(std::move(map), id, std::move(group));
}

std::vector<std::string> types_elsewhere(const shard_map& map, std::uint32_t id) {
  std::vector<std::string> out;
  for (auto& [type, at] : map.types)
    if (auto* move = map.move_of(type); at.shard != id || (move && move->phase == move_phase::copying))
      out.push_back(type);
  return out;
}

shard_step next_step(const shard_map& map, const shard_facts& facts) {
  using kind = shard_step::kind;
  for (auto& s : map.shards)
    if (s.founder != 0 && facts.answering.contains(s.id)) return {kind::note_running, s.id, 0, {}};
  if (map.moves.empty()) return {};
  auto& m = map.moves.front();
  // Both must answer: a type between two shards can't be written.
  bool ready = facts.answering.contains(m.from) && facts.answering.contains(m.to);
  auto* target = map.find(m.to);
  if (!ready || !target || target->founder != 0) return {};
  switch (m.phase) {
  case move_phase::begun:
    return {kind::close_source, m.from, m.to, m.type};
  case move_phase::copying:
    return {kind::copy, m.from, m.to, m.type};
  case move_phase::placed:
    break;
  }
  if (!facts.settled) return {};
  return {kind::forget_source, m.from, m.to, m.type};
}

bool unfinished(const shard_map& map) {
  return !map.moves.empty() ||
         std::any_of(map.shards.begin(), map.shards.end(), [](auto& s) { return s.founder != 0; });
}

std::optional<shard_handover> spread(const std::vector<shard_leadership>& all, std::uint64_t self) {
  constexpr int difference_min = 2;
  std::map<std::uint64_t, int> led;
  for (auto& s : all)
    ++led[s.leader];
  for (auto s = all.rbegin(); s != all.rend(); ++s) {
    if (s->shard == 0 || s->leader != self) continue;
    std::uint64_t to = 0;
    for (auto id : s->ready)
      if (id != self && (to == 0 || led[id] < led[to] || (led[id] == led[to] && id < to))) to = id;
    if (to != 0 && led[self] - led[to] >= difference_min) return shard_handover{s->shard, to};
  }
  return std::nullopt;
}

} // namespace troupe::policies::cluster
