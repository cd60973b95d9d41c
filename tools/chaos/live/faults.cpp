#include "tools/chaos/live/faults.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <utility>

namespace troupe::tools::chaos::live {

using policies::chaos::fault;
using policies::chaos::fault_kind;

namespace {

/// Whatever is sent or arrives is answered with an end of its connection, on both sides.
constexpr const char* resets = R"(table inet faults {
  chain incoming { type filter hook input priority 0; iifname "eth0" meta l4proto tcp reject with tcp reset; }
  chain outgoing { type filter hook output priority 0; oifname "eth0" meta l4proto tcp reject with tcp reset; }
})";

using ways = std::set<std::pair<std::uint64_t, std::uint64_t>>;

void lose(ways& gone, std::uint64_t a, std::uint64_t b) {
  if (a != b) gone.insert({{a, b}, {b, a}});
}

ways lost_ways(const std::vector<fault>& active, std::uint64_t hosts) {
  ways gone;
  for (auto& f : active) {
    if (f.what == fault_kind::cut) lose(gone, f.node, f.other);
    if (f.what == fault_kind::one_way && f.node != f.other) gone.insert({f.node, f.other});
    if (f.what == fault_kind::isolate)
      for (std::uint64_t n = 1; n <= hosts; ++n) lose(gone, f.node, n);
    if (f.what == fault_kind::split)
      for (auto a : f.side)
        for (std::uint64_t n = 1; n <= hosts; ++n)
          if (!f.side.contains(n)) lose(gone, a, n);
  }
  return gone;
}

/// What chooses the packets of a loss, once each.
std::vector<std::string> bad_ways(const fault& f) {
  auto mine = port_of(f.node), other = port_of(f.other);
  if (f.other == 0) return {fmt::format("iifname \"{}\"", mine), fmt::format("oifname \"{}\"", mine)};
  return {fmt::format("iifname \"{}\" oifname \"{}\"", mine, other),
          fmt::format("iifname \"{}\" oifname \"{}\"", other, mine)};
}

} // namespace

error_or<measures> measures_of(const fault& f, std::string_view id, std::uint64_t hosts, abilities can) {
  const auto bridge = namespace_of(id, 0), host = namespace_of(id, f.node);
  measures out;
  switch (f.what) {
    case fault_kind::crash: out.kills = true; return out;
    case fault_kind::power:
      out.kills = out.darkens = true;
      // The silence comes first: no peer may see the end of a connection. A host that boots gets a new wire.
      out.begin = {{"ip", "-n", bridge, "link", "set", port_of(f.node), "down"}};
      return out;
    case fault_kind::pause: out.pauses = true; return out;
    case fault_kind::cut:
    case fault_kind::one_way:
    case fault_kind::isolate:
    case fault_kind::split:
    case fault_kind::loss: out.cuts = true; return out;
    case fault_kind::slow:
      if (!can.netem) return failure("the kernel does not support netem");
      for (std::uint64_t n = 1; n <= hosts; ++n) {
        auto tc = [&](std::string verb) { return words{"tc", "-n", bridge, "qdisc", verb, "dev", port_of(n), "root"}; };
        auto& on = out.begin.emplace_back(tc("replace"));
        on.insert(on.end(), {"netem", "delay", fmt::format("{}ms", f.amount_ms)});
        out.end.push_back(tc("del"));
      }
      return out;
    case fault_kind::reset:
      out.begin = {within(host, {"nft", resets})};
      out.end = {within(host, {"nft", "delete table inet faults"})};
      return out;
    case fault_kind::full_disk: out.fills_disk = true; return out;
    case fault_kind::container_kill:
      if (!can.containers) return failure("hollow pods have no processes");
      out.kills_container = true;
      return out;
    case fault_kind::skew:
    case fault_kind::slow_disk:
    case fault_kind::failing_sync:
    case fault_kind::slow_actor: out.ordered = true; return out;
    case fault_kind::bit_rot:
      return failure("damage to a real disk cannot be undone");
    case fault_kind::damaged_file:
    case fault_kind::interrupted_write:
      return failure("only the simulation damages files; use --engine sim");
    case fault_kind::failing_write:
    case fault_kind::hung_disk:
    case fault_kind::new_address:
    case fault_kind::slow_link:
    case fault_kind::low_memory:
    case fault_kind::restart_loop: return failure("only the simulation has this fault; use --engine sim");
    case fault_kind::lost_shard:
    case fault_kind::lost_store: return failure("only the simulation removes a store; use --engine sim");
    case fault_kind::add_component:
    case fault_kind::remove_component:
    case fault_kind::move_component:
      return failure("only the simulation changes the placement; use --engine sim");
  }
  return failure("the fault is unknown");
}

std::string rules_of(const std::vector<fault>& active, std::uint64_t hosts) {
  std::vector<std::string> pairs;
  for (auto& [from, to] : lost_ways(active, hosts))
    pairs.push_back(fmt::format("\"{}\" . \"{}\"", port_of(from), port_of(to)));
  std::string out = "table bridge faults\ndelete table bridge faults\n", rules;
  if (!pairs.empty())
    rules = fmt::format("    ether type != arp iifname . oifname {{ {} }} drop\n", fmt::join(pairs, ", "));
  for (auto& f : active)
    if (f.what == fault_kind::loss)
      for (auto& way : bad_ways(f))
        rules += fmt::format("    ether type != arp {} numgen random mod 100 < {} drop\n", way, f.percent);
  if (rules.empty()) return out;
  return out + "table bridge faults {\n  chain passing {\n    type filter hook forward priority 0;\n" + rules +
         "  }\n}\n";
}

} // namespace troupe::tools::chaos::live
