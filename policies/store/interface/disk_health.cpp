#include "policies/store/interface/disk_health.hpp"
#include <algorithm>
#include <tuple>

namespace troupe::policies::cluster {

void sync_rating::streak::add(duration took) {
  if (took < threshold) {
    syncs = 0;
    total = age = duration::zero();
    return;
  }
  ++syncs;
  total += took;
  quiet = duration::zero();
}

void sync_rating::streak::advance(duration elapsed, duration pending) {
  constexpr std::chrono::seconds recovery{5}, expiry{15};
  quiet = pending >= threshold ? duration::zero() : quiet + elapsed;
  if (quiet >= expiry) add(duration::zero()); // An idle shard has no quick sync that would end the streak.
  if (syncs > 0) age += elapsed;
  if (syncs == 0 && quiet >= recovery) is_active = false;
}

void sync_rating::advance(duration elapsed, duration pending) {
  for (auto* each : {&slow_, &stalled_, &hung_})
    each->advance(elapsed, pending);
  if (pending >= hung_after) hung_.is_active = true;
  if (pending >= stalled_.threshold && stalled_.total + pending >= hung_after) stalled_.is_active = true;
}

void sync_rating::synced(duration took) {
  for (auto* each : {&slow_, &stalled_, &hung_})
    each->add(took);
  if (stalled_.total >= hung_after) stalled_.is_active = true;
  if (slow_.syncs >= 3 && slow_.age >= std::chrono::seconds(5)) slow_.is_active = true;
}

std::uint64_t choose_successor(std::span<const successor_candidate> others, bool leader_can_vote,
                               std::uint64_t last_tried, std::optional<voter_reach> to_beat) {
  const auto votes = std::ranges::count(others, true, &successor_candidate::is_alive) + (leader_can_vote ? 1 : 0);
  if (2 * votes <= std::ssize(others) + 1) return 0;
  const auto rank = [last_tried](const successor_candidate& c) {
    return std::tuple(c.id != last_tried, -static_cast<int>(c.reach), c.match);
  };
  const successor_candidate* best = nullptr;
  for (const auto& each : others) {
    if (to_beat && each.reach >= *to_beat) continue;
    if (each.is_alive && each.is_replicating && !each.is_impaired && (!best || rank(each) > rank(*best))) best = &each;
  }
  return best ? best->id : 0;
}

voter_space space_of_followers(std::span<const follower_disk> followers, std::size_t voters) {
  auto fullest = voter_space::ample;
  std::size_t fit = 1;
  for (const auto& each : followers) {
    fullest = std::max(fullest, each.space);
    if (each.is_fit && each.space == voter_space::ample) ++fit;
  }
  return 2 * fit > voters ? voter_space::ample : fullest;
}

} // namespace troupe::policies::cluster
