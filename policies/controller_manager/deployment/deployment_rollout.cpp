#include "policies/controller_manager/deployment/deployment_rollout.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>
#include <optional>

namespace troupe::policies::controllers {

namespace {

/// A status may still tell of pods that are gone: those of a set that has shrunk, or has shrunk and grows again.
/// Kubernetes takes them for available and can end up below its bound.
std::int64_t surely_available(const rollout_set& set) {
  return set.observed ? std::min(set.available, set.replicas) : 0;
}

/// Takes pods that are not available out of old sets first: they would only hold up the rollout.
void drop_unhealthy(deployment_state& s, std::int64_t most) {
  for (auto* set : s.old_sets()) {
    auto down = std::min(most, set->replicas - set->available);
    if (set->replicas == 0 || down <= 0) continue;
    set->replicas -= down;
    most -= down;
  }
}

void drop_surplus(deployment_state& s) {
  std::int64_t available = 0;
  for (auto& set : s.sets)
    available += &set == s.new_set() ? surely_available(set) : std::min(set.available, set.replicas);
  auto most = available - (s.replicas - s.max_unavailable);
  for (auto* set : s.old_sets()) {
    auto down = std::min(most, set->replicas);
    if (down <= 0) continue;
    set->replicas -= down;
    most -= down;
  }
}

/// True if the new set changed its size.
bool scale_new(deployment_state& s) {
  auto& set = *s.new_set();
  auto wanted = set.replicas > s.replicas ? s.replicas : new_set_size(s);
  if (set.replicas == wanted) return false;
  set.replicas = wanted;
  return true;
}

std::optional<std::int64_t> number(std::string_view text) { return troupe::text::parse_integer<std::int64_t>(text); }

/// The set that alone decides: the only active one, or the newest of sets that are all empty.
rollout_set* only_active_or_latest(deployment_state& s) {
  auto active = s.active_sets();
  if (active.size() == 1) return active.front();
  if (!active.empty()) return nullptr;
  if (s.new_set()) return s.new_set();
  return s.sets.empty() ? nullptr : &s.sets.back();
}

bool saturated(const deployment_state& s, const rollout_set* fresh) {
  return fresh && fresh->replicas == s.replicas &&
         number(fresh->annotation(desired_replicas_annotation)) == s.replicas && fresh->available == s.replicas;
}

/// By how much a set should change so that it keeps its share of the whole.
std::int64_t fraction(const deployment_state& s, const rollout_set& set) {
  if (s.replicas == 0) return -set.replicas;
  auto most = s.replicas + s.max_surge;
  auto most_before = number(set.annotation(max_replicas_annotation)).value_or(0);
  if (most_before == 0) most_before = appsv1::deployment(*s.deployment).status().replicas();
  if (most_before == 0) most_before = most;
  auto size = std::round(double(set.replicas) * double(most) / double(most_before));
  return static_cast<std::int64_t>(size) - set.replicas;
}

void scale_in_proportion(deployment_state& s) {
  auto sets = s.active_sets();
  auto allowed = s.replicas > 0 ? s.replicas + s.max_surge : 0;
  auto change = allowed - s.total_replicas();
  if (change == 0 || sets.empty()) return;
  // The larger first; of equal ones the newer grow and the older shrink. Sets are in order of creation.
  if (change > 0) std::ranges::reverse(sets);
  std::ranges::stable_sort(sets, std::ranges::greater(), [](auto* set) { return set->replicas; });
  std::vector<std::int64_t> sizes;
  std::int64_t done = 0;
  for (auto* set : sets) {
    auto left = change - done;
    auto part = left == 0 ? 0 : fraction(s, *set);
    part = change > 0 ? std::min(part, left) : std::max(part, left);
    sizes.push_back(set->replicas + part);
    done += part;
  }
  sizes.front() = std::max<std::int64_t>(0, sizes.front() + change - done);
  for (std::size_t i = 0; i < sets.size(); ++i) sets[i]->replicas = sizes[i];
}

} // namespace

std::int64_t new_set_size(const deployment_state& s) {
  if (!s.rolling) return s.replicas;
  auto has = s.newest ? s.sets[*s.newest].replicas : 0;
  auto room = s.replicas + s.max_surge - s.total_replicas();
  return room <= 0 ? has : has + std::max<std::int64_t>(0, std::min(room, s.replicas - has));
}

void roll(deployment_state& s) {
  if (!s.new_set() || scale_new(s)) return;
  auto& fresh = *s.new_set();
  if (s.total_replicas() == fresh.replicas) return; // The old sets are empty.
  auto not_available = fresh.replicas - surely_available(fresh);
  auto most = s.total_replicas() - (s.replicas - s.max_unavailable) - not_available;
  if (most <= 0) return;
  drop_unhealthy(s, most);
  drop_surplus(s);
}

bool scale_down_old(deployment_state& s) {
  bool any = false;
  for (auto* set : s.old_sets()) {
    any |= set->replicas > 0;
    set->replicas = 0;
  }
  return any;
}

bool is_scaling(deployment_state& s) {
  return std::ranges::any_of(s.active_sets(), [&](auto* set) {
    auto desired = number(set->annotation(desired_replicas_annotation));
    return desired && *desired != s.replicas;
  });
}

void scale(deployment_state& s) {
  if (auto* one = only_active_or_latest(s)) {
    one->replicas = s.replicas;
  } else if (saturated(s, s.new_set())) {
    for (auto* set : s.old_sets()) set->replicas = 0;
  } else if (s.rolling) {
    scale_in_proportion(s);
  }
}

} // namespace troupe::policies::controllers
