#include "policies/store/interface/autopilot.hpp"
#include <algorithm>
#include <tuple>

namespace troupe::policies::cluster {

namespace {

using group_members = std::vector<group_member>;

bool belongs(const group_view& view, std::uint64_t id) {
  return std::find(view.control_plane.begin(), view.control_plane.end(), id) != view.control_plane.end();
}

/// It may vote in future, too.
bool stays(const group_view& view, std::uint64_t id) { return belongs(view, id) && !view.leaving.contains(id); }

bool majority_lives(const group_members& voters) {
  auto alive = std::count_if(voters.begin(), voters.end(), [](auto& m) { return m.alive; });
  return 2 * static_cast<std::size_t>(alive) > voters.size();
}

/// Who is missed least comes last: the dead, and before them those that are behind.
void sort_by_merit(const group_view& view, group_members& list) {
  std::sort(list.begin(), list.end(), [&](auto& a, auto& b) {
    return std::tuple(a.id != view.leader, !a.alive, a.impaired, b.match, a.id) <
           std::tuple(b.id != view.leader, !b.alive, b.impaired, a.match, b.id);
  });
}

std::size_t voters_in_result(const group_view& view, const autopilot_config& config) {
  const auto nodes = std::ranges::count_if(view.control_plane, [&](auto id) { return stays(view, id); });
  return voters_at_rest(static_cast<std::size_t>(nodes), config.voters);
}

std::size_t spare_among(const group_view& view, const group_members& voters) {
  const auto working =
      std::ranges::count_if(voters, [&](const auto& m) { return m.alive && !m.impaired && belongs(view, m.id); });
  return spare_voters(voters.size(), static_cast<std::size_t>(working));
}

/// Who is to vote. `voters` are those of now that stay, `ready` who could take a place.
group_members electorate(const group_view& view, const autopilot_config& config, group_members voters,
                         group_members ready) {
  sort_by_merit(view, voters);
  auto free = ready.begin();
  for (auto m = voters.rbegin(); m != voters.rend() && free != ready.end(); ++m)
    if (!m->alive && m->dead_seconds >= config.replace_after_seconds) *m = *free++;
  std::stable_partition(voters.begin(), voters.end(), [](auto& m) { return m.alive; });
  const auto wanted = voters_in_result(view, config);
  while (free != ready.end() && voters.size() < wanted)
    voters.push_back(*free++);
  // Whoever would make the number even waits for one more; whoever is dead is not worth the majority.
  voters.resize(voters_at_rest(voters.size(), static_cast<std::uint32_t>(wanted)));
  while (voters.size() > 1 && !majority_lives(voters))
    voters.resize(voters.size() - 2);
  return voters;
}

/// From the voters of now to others, at once.
std::vector<member_step> revote(const group_view& view, const group_members& now, const group_members& next) {
  auto in = [](const group_members& list, std::uint64_t id) {
    return std::any_of(list.begin(), list.end(), [&](auto& m) { return m.id == id; });
  };
  std::vector<member_step> out;
  for (auto& m : next)
    if (!in(now, m.id)) out.push_back({member_step_kind::add_voter, m.id});
  auto sorted = now;
  sort_by_merit(view, sorted);
  for (auto m = sorted.rbegin(); m != sorted.rend(); ++m)
    if (!in(next, m->id))
      out.push_back({belongs(view, m->id) ? member_step_kind::add_learner : member_step_kind::remove, m->id});
  return out;
}

std::vector<member_step> next_voters(const group_view& view, const autopilot_config& config) {
  group_members voters, staying, ready;
  for (auto& m : view.members) {
    if (m.voter) voters.push_back(m);
    if (!stays(view, m.id)) continue;
    if (m.voter)
      staying.push_back(m);
    else if (is_ready_to_vote(m, view.required_index))
      ready.push_back(m);
  }
  if (!majority_lives(voters)) return {}; // Nothing can be committed.
  if (!stays(view, view.leader)) {
    auto heirs = staying;
    std::erase_if(heirs, [](auto& m) { return !m.alive || m.impaired; });
    sort_by_merit(view, heirs);
    if (!heirs.empty()) return {{member_step_kind::hand_over, heirs.front().id}};
  }
  const auto preferred = std::ranges::find(ready, view.preferred_voter, &group_member::id);
  auto next = electorate(view, config, std::move(staying), ready);
  if (voters.size() == 1 && next.size() == 1 && preferred != ready.end()) next = {*preferred};
  if (next.empty() || !majority_lives(next)) return {};
  // A leaving voter keeps its vote until its successor is ready.
  if (spare_among(view, next) < std::min(spare_among(view, voters), voters_in_result(view, config) / 2)) return {};
  return revote(view, voters, next);
}

} // namespace

std::uint64_t lag_window::advance(std::chrono::nanoseconds now, std::uint64_t commit_index) {
  // A sample from before a pause of this process would hide the lag that has built up since.
  if (!samples_.empty() && now - samples_.back().first > 3 * member_lag_max) samples_.clear();
  samples_.emplace_back(now, commit_index);
  while (samples_.size() > 1 && now - samples_[1].first >= member_lag_max)
    samples_.pop_front();
  return samples_.front().second;
}

bool is_ready_to_vote(const group_member& member, std::uint64_t required_index) noexcept {
  return member.alive && !member.impaired && member.match > 0 && member.match >= required_index;
}

std::size_t spare_voters(std::size_t voters, std::size_t working) noexcept {
  return working - std::min(working, voters / 2 + 1);
}

std::size_t voters_at_rest(std::size_t nodes, std::uint32_t wanted) noexcept {
  const auto most = std::min<std::size_t>(nodes, wanted);
  return most % 2 == 1 || most == 0 ? most : most - 1;
}

std::optional<std::uint32_t> parse_wanted_voters(std::string_view text) {
  for (std::uint32_t n : {1U, 3U, 5U})
    if (text == std::to_string(n)) return n;
  return std::nullopt;
}

std::vector<member_step> next_change(const group_view& view, const autopilot_config& config) {
  using enum member_step_kind;
  if (auto change = next_voters(view, config); !change.empty()) return change;
  for (auto& m : view.members)
    if (!m.voter && !belongs(view, m.id)) return {{remove, m.id}};
  for (auto id : view.control_plane)
    if (std::none_of(view.members.begin(), view.members.end(), [&](auto& m) { return m.id == id; }))
      return {{add_learner, id}};
  return {};
}

std::vector<std::uint64_t> voters_after(std::vector<std::uint64_t> voters, const std::vector<member_step>& change) {
  for (auto& step : change) {
    if (step.what == member_step_kind::hand_over) continue;
    std::erase(voters, step.id);
    if (step.what == member_step_kind::add_voter) voters.push_back(step.id);
  }
  std::sort(voters.begin(), voters.end());
  return voters;
}

} // namespace troupe::policies::cluster
