#include "tools/chaos/simulated_run.hpp"
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {

using policies::chaos::fault;
using policies::chaos::fault_kind;
using actors::simulation::ailment;
using std::chrono::milliseconds;

namespace {
/// The actor that waits for the disk.
const std::string log_writer = "log_writer";
/// After a fault, until the controllers are at work again.
constexpr std::uint64_t recovery_ms = 10'000;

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

void simulated_run::expect_trouble(std::uint64_t for_ms) {
  steady_ms_ = std::max(steady_ms_, now_ms() + for_ms + recovery_ms);
  sizes_.steady_since(steady_ms_);
}

void simulated_run::set_fault(const fault& f, bool on) {
  spdlog::info("chaos: {} ms={} fault=\"{}\"", on ? "begins" : "ends", now_ms(),
               policies::chaos::describe(f, scenario_.cluster));
  auto& active = under_way_[{group_of(f.what), f.node}];
  if (on) {
    const bool everywhere = f.what == fault_kind::slow || f.what == fault_kind::split;
    if (everywhere || placed_freely_ || f.node <= scenario_.cluster.control_plane) expect_trouble(f.for_ms);
    ++active;
    check_caches(); // A process that stops loses its health problems.
  } else if (--active > 0 && ends_once(f.what)) {
    return; // Another fault of the same group is still active.
  }
  auto& wires = world_.wires();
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
    case fault_kind::power: return on ? world_.crash(f.node, f.what == fault_kind::power) : world_.start(f.node);
    case fault_kind::pause: return world_.pause(f.node, on);
    case fault_kind::cut: return cut(f.node, f.other);
    case fault_kind::one_way: return cut_one_way(f.node, f.other);
    case fault_kind::isolate:
      for (std::uint64_t n = 1; n <= world_.size(); ++n)
        if (n != f.node) cut(f.node, n);
      return;
    case fault_kind::split:
      for (std::uint64_t a : f.side)
        for (std::uint64_t b = 1; b <= world_.size(); ++b)
          if (!f.side.contains(b)) cut(a, b);
      return;
    case fault_kind::loss:
      for (std::uint64_t n = 1; n <= world_.size(); ++n) {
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
      for (std::uint64_t n = 1; on && n <= world_.size(); ++n)
        if (n != f.node) wires.reset(f.node, n);
      return;
    case fault_kind::skew: return world_.skew(f.node, amount);
    case fault_kind::slow_disk: return world_.slow(f.node, log_writer, amount);
    case fault_kind::full_disk: return world_.ail(f.node, on ? ailment::full : ailment::none);
    case fault_kind::failing_sync: return world_.ail(f.node, on ? ailment::failing_sync : ailment::none);
    case fault_kind::bit_rot: return world_.ail(f.node, on ? ailment::bit_rot : ailment::none);
    case fault_kind::lost_store: return on ? world_.lose_store(f.node) : world_.return_store(f.node);
    case fault_kind::slow_actor: return world_.slow(f.node, f.actor, amount);
    case fault_kind::container_kill: return; // Simulated containers have no process; `run` reports this.
    case fault_kind::add_component:
    case fault_kind::remove_component:
    case fault_kind::move_component: return change_placement(f);
  }
}

/// Whatever is still broken is whole again.
void simulated_run::heal() {
  std::erase_if(plan_, [](auto& each) { return !each.second.in_any_case; });
  under_way_.clear();
  world_.wires().mend();
  world_.wires().quality({});
  for (std::uint64_t n = 1; n <= world_.size(); ++n) {
    world_.pause(n, false);
    world_.skew(n, {});
    world_.ail(n, ailment::none);
    world_.hurry(n);
    world_.return_store(n);
    world_.start(n);
  }
  for (auto id : owner_.lost) take_out(id); // The owner does not leave it so.
}

} // namespace troupe::tools::chaos
