#include "tools/chaos/disturb.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {

using policies::chaos::fault;
using policies::chaos::fault_kind;
using actors::simulation::ailment;
using std::chrono::milliseconds;

namespace {
/// The actor that waits for the disk.
const std::string log_writer = "log_writer";

/// Faults that one healing would end together.
fault_kind group_of(fault_kind k) {
  if (k == fault_kind::power) return fault_kind::crash;
  if (k == fault_kind::failing_sync || k == fault_kind::bit_rot) return fault_kind::full_disk;
  return k;
}

/// Cuts are counted by the network.
bool ends_once(fault_kind k) {
  auto group = group_of(k);
  return group == fault_kind::crash || group == fault_kind::pause || group == fault_kind::full_disk ||
         group == fault_kind::skew || group == fault_kind::slow_disk || group == fault_kind::lost_store;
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
    const auto from = run_.begin_ms() + f.at_ms;
    results.timeline.push_back(policies::chaos::describe(f, run_.scenario().cluster));
    results.faults.push_back({from, from + f.for_ms, results.timeline.back()});
    run_.at(from, [this, f] { set_fault(f, true); });
    if (!policies::chaos::changes_placement(f.what)) run_.at(from + f.for_ms, [this, f] { set_fault(f, false); });
  }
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
  const auto amount = milliseconds(on ? f.amount_ms : 0);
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
    case fault_kind::skew: return world.skew(f.node, amount);
    case fault_kind::slow_disk: return world.slow(f.node, log_writer, amount);
    case fault_kind::full_disk: return world.ail(f.node, on ? ailment::full : ailment::none);
    case fault_kind::failing_sync: return world.ail(f.node, on ? ailment::failing_sync : ailment::none);
    case fault_kind::bit_rot: return world.ail(f.node, on ? ailment::bit_rot : ailment::none);
    case fault_kind::lost_store: return on ? world.lose_store(f.node) : world.return_store(f.node);
    case fault_kind::slow_actor: return world.slow(f.node, f.actor, amount);
    case fault_kind::container_kill: return; // Simulated containers have no process; `schedule` reports this.
    case fault_kind::add_component:
    case fault_kind::remove_component:
    case fault_kind::move_component: return admin_.change_placement(f);
  }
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
    world.hurry(n);
    world.return_store(n);
    world.start(n);
  }
}

} // namespace troupe::tools::chaos
