#include "policies/diagnostics/chaos/owner.hpp"
#include <algorithm>

namespace troupe::policies::chaos {

namespace {

std::vector<std::uint64_t> losable(const owner_view& view) {
  std::vector<std::uint64_t> out;
  if (!view.at_rest) return out;
  std::size_t voters = 0, alive = 0;
  for (auto& m : view.masters)
    voters += m.votes, alive += m.votes && !m.lost;
  for (auto& m : view.masters)
    if (!m.lost && (!m.votes || 2 * (alive - 1) > voters)) out.push_back(m.id);
  return out;
}

} // namespace

owner_command next_command(const owner_view& view, chance& c) {
  auto one_of = [&](const std::vector<std::uint64_t>& ids) { return ids[c.below(ids.size())]; };
  std::vector<std::uint64_t> lost, others, leaders;
  for (auto& m : view.masters)
    (m.lost ? lost : m.leads ? leaders : others).push_back(m.id);
  if (!lost.empty() && c.percent(40)) return {owner_act::remove, one_of(lost)};
  const auto dice = c.below(100);
  if (dice < 35) {
    if (view.masters.size() < view.most) return {owner_act::join};
    return {owner_act::remove, others.empty() ? view.masters.front().id : one_of(others)};
  }
  // Whoever moves a cluster to new hosts takes out all old ones, the leader at last, or at first.
  if (dice < 60 && !others.empty()) return {owner_act::remove, one_of(others)};
  if (dice < 75 && !leaders.empty()) return {owner_act::remove, one_of(leaders)};
  if (dice < 90)
    if (auto ids = losable(view); !ids.empty()) return {owner_act::lose, one_of(ids)};
  if (dice < 95) return {owner_act::voters, 0, static_cast<std::uint32_t>(1 + 2 * c.below(3))};
  return {};
}

} // namespace troupe::policies::chaos
