#include "tools/chaos/disturb.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/framework/health/problems/replica_damaged.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {

using policies::chaos::fault;
using policies::chaos::fault_kind;
using actors::simulation::ailment;
using std::chrono::milliseconds;

namespace {
constexpr std::uint64_t loop_restart_delay_ms = 2'000;

/// Faults that one healing would end together.
fault_kind group_of(fault_kind k) {
  if (k == fault_kind::power) return fault_kind::crash;
  if (k == fault_kind::failing_sync || k == fault_kind::bit_rot) return fault_kind::failing_write;
  return k == fault_kind::lost_shard ? fault_kind::lost_store : k;
}

/// Cuts are counted by the network.
bool ends_once(fault_kind k) {
  auto group = group_of(k);
  return group == fault_kind::crash || group == fault_kind::pause || group == fault_kind::full_disk ||
         group == fault_kind::skew || group == fault_kind::slow_disk || group == fault_kind::lost_store ||
         group == fault_kind::failing_write || group == fault_kind::hung_disk || group == fault_kind::slow_link ||
         group == fault_kind::low_memory || group == fault_kind::old_release;
}

/// As with DHCP, the result can be an address that another host had before.
std::string unused_address(run_context& run) {
  std::set<std::string> used;
  for (std::uint64_t node = 1; node <= run.world().size(); ++node) used.insert(run.world().wires().address_of(node));
  for (auto number = run.chance().below(used.size() * 3);; ++number)
    if (auto address = fmt::format("192.0.{}.{}", 2 + (number / 250), 1 + (number % 250)); !used.contains(address))
      return address;
}

bool has_other_damaged_replica(const actors::simulation::world& world, std::uint64_t node) {
  for (const auto other : world.masters()) {
    if (other == node || !world.at(other)) continue;
    for (const auto& problem : actors::health::problems_of(world.at(other)->system()))
      if (problem.reason == policies::health::replica_damaged.reason) return true;
  }
  return false;
}
} // namespace

bool is_placed_freely(const policies::chaos::scenario& spec) {
  return spec.cluster.random_placement || policies::chaos::changes_placement(spec);
}

void fault_injector::schedule() {
  auto& results = run_.results();
  for (auto& f : policies::chaos::plan_faults(run_.scenario(), results.seed)) {
    if (f.what == fault_kind::container_kill) {
      results.skipped = {"the fault containerKill: simulated pods have no processes"};
      continue;
    }
    if (run_.scenario().lasting.for_ms > 0 && f.at_ms > run_.scenario().run_ms) continue;
    const auto from = run_.begin_ms() + f.at_ms;
    add_to_report(f, from);
    run_.at(from, [this, f] { set_fault(f, true); });
    if (!policies::chaos::changes_placement(f.what) && f.what != fault_kind::move_resource)
      run_.at(from + f.for_ms, [this, f] { set_fault(f, false); });
  }
}

void fault_injector::add_to_report(const fault& f, std::uint64_t from_ms) {
  auto& results = run_.results();
  results.timeline.push_back(policies::chaos::describe(f, run_.scenario().cluster));
  results.faults.push_back({from_ms, from_ms + f.for_ms, results.timeline.back()});
}

void fault_injector::begin_lasting(const fault& f) {
  add_to_report(f, run_.now_ms());
  set_fault(f, true);
}

void fault_injector::set_fault(const fault& f, bool on) {
  spdlog::info("chaos: {} ms={} fault=\"{}\"", on ? "begins" : "ends", run_.now_ms(),
               policies::chaos::describe(f, run_.scenario().cluster));
  auto& active = active_[{group_of(f.what), f.node}];
  if (on) {
    const bool everywhere = f.what == fault_kind::slow || f.what == fault_kind::split;
    if (everywhere || is_placed_freely(run_.scenario()) || f.node <= run_.scenario().cluster.control_plane)
      checks_.expect_trouble(f.for_ms);
    ++active;
    checks_.check_caches(); // A process that stops loses its health problems.
  } else if (--active > 0 && ends_once(f.what)) {
    return; // Another fault of the same group is still active.
  }
  auto& world = run_.world();
  auto& wires = world.wires();
  const auto cut_one_way = [&](std::uint64_t from, std::uint64_t to) {
    on ? wires.cut(from, to) : wires.mend(from, to);
  };
  const auto cut = [&](std::uint64_t a, std::uint64_t b) {
    cut_one_way(a, b);
    cut_one_way(b, a);
  };
  switch (f.what) {
    case fault_kind::crash:
    case fault_kind::power: return on ? world.crash(f.node, f.what == fault_kind::power) : world.start(f.node);
    case fault_kind::pause: return world.pause(f.node, on);
    case fault_kind::cut: return cut(f.node, f.other);
    case fault_kind::one_way: return cut_one_way(f.node, f.other);
    case fault_kind::isolate:
      for (std::uint64_t n = 1; n <= world.size(); ++n)
        if (n != f.node) cut(f.node, n);
      return;
    case fault_kind::split:
      for (std::uint64_t a : f.side)
        for (std::uint64_t b = 1; b <= world.size(); ++b)
          if (!f.side.contains(b)) cut(a, b);
      return;
    case fault_kind::loss:
      for (std::uint64_t n = 1; n <= world.size(); ++n) {
        if (n == f.node || (f.other > 0 && n != f.other)) continue;
        auto share = on ? static_cast<int>(f.percent) : -static_cast<int>(f.percent);
        wires.lose(f.node, n, share);
        wires.lose(n, f.node, share);
      }
      return;
    case fault_kind::slow: {
      auto us = static_cast<std::uint64_t>(f.amount_ms) * 1'000;
      return on ? wires.quality({us / 4, us}) : wires.quality({});
    }
    case fault_kind::reset:
      for (std::uint64_t n = 1; on && n <= world.size(); ++n)
        if (n != f.node) wires.reset(f.node, n);
      return;
    case fault_kind::slow_link: return wires.slow_down(f.node, milliseconds(on ? f.amount_ms : 0));
    case fault_kind::new_address:
      if (!on || world.is_purged(f.node)) return;
      run_.took_effect(policies::chaos::feature::address_changes);
      return wires.set_address(f.node, unused_address(run_));
    case fault_kind::move_resource: return maintenance_.move_resource(f);
    default: return set_host_fault(f, on);
  }
}

void fault_injector::set_host_fault(const fault& f, bool on) {
  auto& world = run_.world();
  const auto amount = milliseconds(on ? f.amount_ms : 0);
  auto limits = world.limits_of(f.node);
  switch (f.what) {
    case fault_kind::skew: return world.skew(f.node, amount);
    case fault_kind::slow_disk: limits.sync_time = amount; break;
    case fault_kind::hung_disk: limits.is_disk_hung = on; break;
    case fault_kind::full_disk: limits.is_disk_full = on; break;
    case fault_kind::low_memory: limits.free_memory = on ? run_.chance().between(12, 35) << 20 : 0; break;
    case fault_kind::restart_loop:
      if (on) keep_killing(f, run_.now_ms() + f.for_ms);
      return;
    case fault_kind::failing_write: return world.ail(f.node, on ? ailment::full : ailment::none);
    case fault_kind::failing_sync: return world.ail(f.node, on ? ailment::failing_sync : ailment::none);
    case fault_kind::bit_rot: return world.ail(f.node, on ? ailment::bit_rot : ailment::none);
    case fault_kind::lost_store: return on ? world.lose_store(f.node) : world.return_store(f.node);
    case fault_kind::lost_shard:
    case fault_kind::damaged_file:
    case fault_kind::interrupted_write: return set_file_fault(f, on);
    case fault_kind::slow_actor: return world.slow(f.node, f.actor, amount);
    case fault_kind::add_component:
    case fault_kind::remove_component:
    case fault_kind::move_component: return admin_.change_placement(f);
    case fault_kind::disk_rollback:
    case fault_kind::stale_clone:
    case fault_kind::restore:
      if (on) return rollbacks_.take_copy(f);
      if (f.what == fault_kind::stale_clone) return rollbacks_.roll_back(f, unused_address(run_));
      return rollbacks_.roll_back(f);
    case fault_kind::old_release:
      if (on && !world.is_purged(f.node)) run_.took_effect(policies::chaos::feature::mixed_versions);
      return world.install_release(f.node, /*previous=*/on);
    default: return; // `set_fault` handles the network, and `schedule` skips containerKill.
  }
  world.set_limits(f.node, limits);
}

void fault_injector::keep_killing(const fault& f, std::uint64_t until_ms) {
  if (run_.now_ms() >= until_ms) return;
  run_.world().crash(f.node, false);
  const auto start_ms = std::min(run_.now_ms() + loop_restart_delay_ms, until_ms);
  run_.at(start_ms, [this, node = f.node] {
    if (active_[{fault_kind::crash, node}] == 0) run_.world().start(node);
  });
  run_.at(start_ms + static_cast<std::uint64_t>(f.amount_ms), [this, f, until_ms] { keep_killing(f, until_ms); });
}

void fault_injector::set_file_fault(const fault& f, bool on) {
  auto& world = run_.world();
  auto& random = run_.chance();
  if (f.what == fault_kind::lost_shard) {
    const auto shard = static_cast<std::uint32_t>(random.below(run_.scenario().cluster.shards));
    on ? world.lose_shard(f.node, shard) : world.return_store(f.node);
  } else if (on) {
    f.what == fault_kind::damaged_file ? damage_file(f.node) : world.fail_power_after(f.node, random.below(12));
  } else if (f.what == fault_kind::interrupted_write && world.node_files(f.node).has_power()) {
    world.node_files(f.node).restore_power();
  }
}

/// Nothing undoes this fault, so it stays within the promise that two intact hosts of three repair the third.
void fault_injector::damage_file(std::uint64_t node) {
  using actors::simulation::file_fault;
  auto& world = run_.world();
  auto& random = run_.chance();
  auto& disk = world.node_files(node);
  std::vector<std::string> files;
  for (const auto* name : {"cluster.json", "roster.json", "stored-settings.json", "clock", "pki/ca.crt", "pki/ca.key",
                           "pki/sa.key", "pki/node.crt", "pki/node.key", "pki/apiserver.crt", "pki/version"})
    if (auto path = fmt::format("{}/{}", world.data_dir, name); disk.exists(path)) files.push_back(std::move(path));
  const bool is_redundant =
      world.masters().size() >= 3 && world.nodes_with(policies::cluster::component::apiserver).size() >= 2;
  const auto is_ready = [&](std::uint64_t id) { return world.at(id) && world.at(id)->ready(); };
  const bool is_repairing = damaged_ != 0 && (!is_ready(damaged_) || run_.now_ms() < damaged_ms_ + 2'000);
  if (files.empty() || !is_redundant || is_repairing) return;
  damaged_ = node;
  damaged_ms_ = run_.now_ms();
  const bool restarts = world.at(node) && random.percent(50);
  const auto& file = files[random.below(files.size())];
  // A node without these keys starts only when the others have a quorum.
  if ((file.ends_with("ca.key") || file.ends_with("sa.key")) && has_other_damaged_replica(world, node)) return;
  if (restarts) world.crash(node, false);
  const auto kind = random.between(0, static_cast<std::uint64_t>(file_fault::outdated));
  spdlog::info("chaos: damages node={} file={} kind={} restarts={}", world.name(node), file, kind, restarts);
  if (disk.exists(file)) disk.damage(file, static_cast<file_fault>(kind), random);
  ++run_.results().damaged_files;
  if (restarts) world.start(node);
}

void fault_injector::heal() {
  auto& world = run_.world();
  active_.clear();
  world.wires().mend();
  world.wires().quality({});
  for (std::uint64_t n = 1; n <= world.size(); ++n) {
    world.pause(n, false);
    world.skew(n, {});
    world.ail(n, ailment::none);
    world.set_limits(n, {});
    world.wires().slow_down(n, {});
    world.hurry(n);
    if (world.node_files(n).has_power()) world.node_files(n).restore_power();
    world.return_store(n);
    world.start(n);
  }
  rollbacks_.recover_workers();
}

} // namespace troupe::tools::chaos
