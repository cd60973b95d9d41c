#include "policies/store/interface/volatile_group.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

namespace {

using members = std::vector<std::uint64_t>;

/// Whether those that are left of a configuration have no majority.
template <class Missing> bool blocked(const members& configuration, Missing missing) {
  auto lost = std::count_if(configuration.begin(), configuration.end(), missing);
  return 2 * static_cast<std::size_t>(lost) >= configuration.size();
}

/// A single voter that says nothing while others miss a leader. Its group promises to survive nothing, and might
/// otherwise wait for a host that never comes back.
bool silent(const volatile_group& g, const members& configuration) {
  return configuration.size() == 1 && !g.waiting.empty() && !g.waiting.contains(configuration.front());
}

bool over(const volatile_group& g, const std::set<std::uint64_t>& removed) {
  auto lost = [&](std::uint64_t id) { return gone(g, id) || removed.contains(node_of(id)); };
  return std::all_of(g.voters.begin(), g.voters.end(),
                     [&](auto& configuration) { return blocked(configuration, lost) || silent(g, configuration); });
}

constexpr std::uint64_t life_of(std::uint64_t member) { return member >> 32; }

} // namespace

std::optional<std::uint64_t> member_of(const volatile_group& g, std::uint64_t node) {
  auto found = g.lives.find(node);
  if (found == g.lives.end() || found->second <= g.ended) return std::nullopt;
  return member_id(node, found->second);
}

bool gone(const volatile_group& g, std::uint64_t member) {
  auto found = g.lives.find(node_of(member));
  return found != g.lives.end() && found->second > life_of(member);
}

bool founds(const volatile_group& g, std::uint64_t member) {
  return g.term == 0 && g.voters == std::vector<members>{{member}};
}

volatile_group with_life(volatile_group g, std::uint64_t node, const std::set<std::uint64_t>& removed) {
  auto last = g.ended;
  for (auto& [id, life] : g.lives) last = std::max(last, life);
  g.lives[node] = last + 1;
  const bool lost = over(g, removed);
  std::erase_if(g.waiting, [&](auto id) { return node_of(id) == node; });
  if (!lost) return g;
  g.losses += !g.voters.empty();
  g.ended = last;
  g.term = 0;
  g.voters = {{member_id(node, last + 1)}};
  g.waiting.clear();
  g.begun_at = g.reserved;
  g.reserved += revisions_step;
  return g;
}

std::optional<volatile_group> with_voters(volatile_group g, const ballot& b) {
  auto stranger = [&](std::uint64_t id) { return life_of(id) <= g.ended; };
  if (b.term < g.term || b.voters.empty() || stranger(b.leader) || gone(g, b.leader)) return std::nullopt;
  for (auto& configuration : b.voters)
    if (configuration.empty() || std::any_of(configuration.begin(), configuration.end(), stranger)) return std::nullopt;
  if (g.voters == b.voters) return g;
  g.term = b.term;
  g.voters = b.voters;
  return g;
}

volatile_group with_waiting(volatile_group g, std::uint64_t member, bool waits) {
  if (!waits) g.waiting.erase(member);
  else if (member_of(g, node_of(member)) == member) g.waiting.insert(member);
  return g;
}

bool is_missed(const volatile_group& g, std::uint64_t member) {
  return g.voters == std::vector<members>{{member}} && silent(g, {member});
}

volatile_group with_answer(volatile_group g, std::uint64_t member) {
  if (is_missed(g, member)) g.waiting.clear();
  return g;
}

bool gives_up(const volatile_group& g, std::uint64_t member, const std::set<std::uint64_t>& removed) {
  if (!g.waiting.contains(member)) return false;
  if (over(g, removed)) return true;
  auto waits = [&](std::uint64_t id) { return g.waiting.contains(id) && !removed.contains(node_of(id)); };
  auto lost = [&](std::uint64_t id) { return gone(g, id) || removed.contains(node_of(id)) || waits(id); };
  auto votes = [&](auto& c) { return std::find(c.begin(), c.end(), member) != c.end(); };
  auto certain = [&](auto& c) { return blocked(c, lost); };
  auto may_elect = [&](auto& c) { return !blocked(c, [&](auto id) { return !waits(id); }); };
  auto& all = g.voters;
  return std::any_of(all.begin(), all.end(), votes) && std::all_of(all.begin(), all.end(), certain) &&
         !std::all_of(all.begin(), all.end(), may_elect);
}

volatile_group forsaken(volatile_group g) {
  for (auto& [node, life] : g.lives) g.ended = std::max(g.ended, life);
  g.term = 0;
  g.voters.clear();
  g.waiting.clear();
  return g;
}

volatile_group with_revisions(volatile_group g, std::int64_t reached) {
  if (reached + revisions_step / 2 > g.reserved) g.reserved = reached + revisions_step;
  return g;
}

} // namespace troupe::policies::cluster
