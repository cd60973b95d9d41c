#include "policies/diagnostics/chaos/features.hpp"
#include "policies/diagnostics/chaos/chance.hpp"

namespace troupe::policies::chaos {

namespace {

/// Adds features to a scenario. Times are percentages of the run, so that a shorter run has the same features.
class feature_planner {
public:
  feature_planner(scenario& target, std::uint64_t seed) : plan_(target), random_(seed ^ 0x5a4a3) {}

  void choose_cluster() {
    // A sole server has code of its own, and its copy has no peer that could correct it.
    if (random_.percent(50)) plan_.cluster.control_plane = 1;
    if (plan_.cluster.workers > 1) plan_.cluster.workers = number(1, plan_.cluster.workers);
    std::erase_if(plan_.random.weights, [this](const auto&) { return random_.percent(50); });
    if (plan_.random.weights.empty()) plan_.random = {};
  }

  void add(feature added, const std::set<feature>& all) {
    switch (added) {
    case feature::renewals:
      return leave_idle_time();
    case feature::shards:
      plan_.cluster.shards = number(2, 3);
      return;
    case feature::rotation:
      plan_.load.rotations.every_ms = time(15, 50);
      return;
    case feature::restores:
      return schedule({.at_ms = time(5, 50), .for_ms = time(5, 45), .what = fault_kind::restore, .node = server()});
    case feature::disk_copies:
      for (const std::uint64_t half : {0U, 50U})
        add_rollback(half, all.contains(feature::address_changes));
      return;
    case feature::address_changes:
      for (auto left = number(1, 2); left > 0; --left)
        schedule({.at_ms = time(0, 90), .what = fault_kind::new_address, .node = host()});
      return;
    case feature::moves:
      for (auto left = number(1, 2); left > 0; --left)
        schedule({.at_ms = time(0, 90), .what = fault_kind::move_component});
      if (all.contains(feature::shards))
        for (const std::uint64_t half : {0U, 50U})
          add_resource_moves(half);
      return;
    case feature::mixed_versions:
      for (auto left = number(1, 2); left > 0; --left)
        schedule({.at_ms = time(0, 40), .for_ms = time(20, 90), .what = fault_kind::old_release, .node = host()});
      return;
    }
  }

private:
  /// A renewal window opens only after two seconds without other writes.
  void leave_idle_time() {
    auto& load = plan_.load;
    for (auto* interval : {&load.rollouts.every_ms, &load.secrets.every_ms, &load.bursts.every_ms})
      *interval *= 3;
    load.registers.every_ms *= 20;
  }

  void add_rollback(std::uint64_t start_percent, bool may_change_address) {
    const auto kind = may_change_address && random_.percent(75) ? fault_kind::stale_clone : fault_kind::disk_rollback;
    const auto node = random_.percent(60) ? server() : host();
    schedule(
        {.at_ms = time(start_percent + 5, start_percent + 25), .for_ms = time(10, 24), .what = kind, .node = node});
  }

  /// Moves a resource to a random shard and often back, while a server may be too slow to see it leave.
  void add_resource_moves(std::uint64_t start_percent) {
    const auto index = random_.below(movable_resources.size());
    const auto home = static_cast<std::uint32_t>(index < plan_.cluster.shards ? index : 0);
    fault move{.at_ms = time(start_percent, start_percent + 15), .what = fault_kind::move_resource};
    move.resource = movable_resources.at(index);
    move.shard = (home + number(1, plan_.cluster.shards - 1)) % plan_.cluster.shards;
    schedule(move);
    if (random_.percent(80)) {
      const auto stall_ms = random_.between(4'000, 12'000); // A move takes about five seconds.
      schedule({.at_ms = move.at_ms, .for_ms = stall_ms, .what = fault_kind::pause, .node = server()});
    }
    move.shard = home;
    if (random_.percent(80)) schedule(move);
  }

  void schedule(fault added) { plan_.schedule.push_back(std::move(added)); }
  std::uint32_t number(std::uint32_t low, std::uint32_t high) {
    return static_cast<std::uint32_t>(random_.between(low, high));
  }
  std::uint64_t time(std::uint64_t low_percent, std::uint64_t high_percent) {
    return random_.between(plan_.run_ms * low_percent / 100, plan_.run_ms * high_percent / 100);
  }
  std::uint64_t server() { return number(1, plan_.cluster.control_plane); }
  std::uint64_t host() { return number(1, plan_.cluster.control_plane + plan_.cluster.workers); }

  scenario& plan_;
  chance random_;
};

} // namespace

std::set<feature> choose_features(const scenario& base, std::uint64_t seed) {
  chance random(seed ^ 0xfea70000);
  auto chosen = base.features;
  std::erase_if(chosen, [&](feature) { return random.percent(50); });
  return chosen;
}

scenario combine_features(const scenario& base, std::uint64_t seed) {
  auto combined = base;
  if (base.features.empty()) return combined;
  combined.features.clear();
  feature_planner planner(combined, seed);
  planner.choose_cluster();
  const auto chosen = choose_features(base, seed);
  for (const auto each : chosen)
    planner.add(each, chosen);
  return combined;
}

} // namespace troupe::policies::chaos
