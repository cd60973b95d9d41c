#include "tools/chaos/live/faults.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <utility>

namespace troupe::tools::chaos::live {

using policies::chaos::fault;
using policies::chaos::fault_kind;

namespace {

/// Rejects TCP in both directions, so that both ends of each connection get a reset.
constexpr const char* tcp_reset_rules = R"(table inet faults {
  chain incoming { type filter hook input priority 0; iifname "eth0" meta l4proto tcp reject with tcp reset; }
  chain outgoing { type filter hook output priority 0; oifname "eth0" meta l4proto tcp reject with tcp reset; }
})";

/// Pairs of a source and a destination host.
using host_pairs = std::set<std::pair<std::uint64_t, std::uint64_t>>;

host_pairs partitioned_pairs(const std::vector<fault>& active, std::uint64_t hosts) {
  host_pairs blocked;
  const auto separate = [&](const std::set<std::uint64_t>& side) {
    for (const auto inside : side)
      for (std::uint64_t outside = 1; outside <= hosts; ++outside)
        if (!side.contains(outside)) blocked.insert({{inside, outside}, {outside, inside}});
  };
  for (const auto& each : active) {
    if (each.what == fault_kind::cut) blocked.insert({{each.node, each.other}, {each.other, each.node}});
    if (each.what == fault_kind::one_way) blocked.insert({each.node, each.other});
    if (each.what == fault_kind::isolate) separate({each.node});
    if (each.what == fault_kind::split) separate(each.side);
  }
  std::erase_if(blocked, [](const auto& pair) { return pair.first == pair.second; });
  return blocked;
}

/// Returns one nftables match per direction. No packet matches both, so the loss rate is not applied twice.
std::vector<std::string> packet_loss_matches(const fault& loss) {
  const auto port = port_of(loss.node), peer_port = port_of(loss.other);
  if (loss.other == 0) return {fmt::format("iifname \"{}\"", port), fmt::format("oifname \"{}\"", port)};
  return {fmt::format("iifname \"{}\" oifname \"{}\"", port, peer_port),
          fmt::format("iifname \"{}\" oifname \"{}\"", peer_port, port)};
}

fault_actions delay_all_ports(const std::string& bridge, std::uint64_t hosts, std::int64_t delay_ms) {
  fault_actions actions;
  for (std::uint64_t host = 1; host <= hosts; ++host) {
    actions.inject_commands.push_back({"tc", "-n", bridge, "qdisc", "replace", "dev", port_of(host), "root", "netem",
                                       "delay", fmt::format("{}ms", delay_ms)});
    actions.heal_commands.push_back({"tc", "-n", bridge, "qdisc", "del", "dev", port_of(host), "root"});
  }
  return actions;
}

} // namespace

error_or<fault_actions> actions_for(const fault& fault, std::string_view run_id, std::uint64_t hosts,
                                    fault_support support) {
  const auto bridge = namespace_of(run_id, 0), host = namespace_of(run_id, fault.node);
  switch (fault.what) {
  case fault_kind::crash:
    return fault_actions{.kills_process = true};
  case fault_kind::power:
    // The port goes down first, so that no peer sees a connection close. The host gets a new port when it boots.
    return fault_actions{.kills_process = true,
                         .cuts_power = true,
                         .inject_commands = {{"ip", "-n", bridge, "link", "set", port_of(fault.node), "down"}}};
  case fault_kind::pause:
    return fault_actions{.pauses_process = true};
  case fault_kind::cut:
  case fault_kind::one_way:
  case fault_kind::isolate:
  case fault_kind::split:
  case fault_kind::loss:
    return fault_actions{.drops_packets = true};
  case fault_kind::slow:
    if (!support.netem) return failure("the kernel does not support netem");
    return delay_all_ports(bridge, hosts, fault.amount_ms);
  case fault_kind::reset:
    return fault_actions{.inject_commands = {within(host, {"nft", tcp_reset_rules})},
                         .heal_commands = {within(host, {"nft", "delete table inet faults"})}};
  case fault_kind::full_disk:
    return fault_actions{.fills_disk = true};
  case fault_kind::container_kill:
    if (!support.containers) return failure("hollow pods have no processes");
    return fault_actions{.kills_container = true};
  case fault_kind::skew:
  case fault_kind::slow_disk:
  case fault_kind::failing_sync:
  case fault_kind::slow_actor:
    return fault_actions{.injected_by_node = true};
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
  case fault_kind::restart_loop:
  case fault_kind::disk_rollback:
  case fault_kind::stale_clone:
  case fault_kind::restore:
  case fault_kind::old_release:
  case fault_kind::move_resource:
    return failure("only the simulation has this fault; use --engine sim");
  case fault_kind::lost_shard:
  case fault_kind::lost_store:
    return failure("only the simulation removes a store; use --engine sim");
  case fault_kind::add_component:
  case fault_kind::remove_component:
  case fault_kind::move_component:
    return failure("only the simulation changes the placement; use --engine sim");
  }
  return failure("the fault is unknown");
}

std::string packet_filter_script(const std::vector<fault>& active, std::uint64_t hosts) {
  std::vector<std::string> port_pairs;
  for (const auto& [from, to] : partitioned_pairs(active, hosts))
    port_pairs.push_back(fmt::format("\"{}\" . \"{}\"", port_of(from), port_of(to)));
  std::string rules;
  if (!port_pairs.empty())
    rules = fmt::format("    ether type != arp iifname . oifname {{ {} }} drop\n", fmt::join(port_pairs, ", "));
  for (const auto& each : active)
    if (each.what == fault_kind::loss)
      for (const auto& match : packet_loss_matches(each))
        rules += fmt::format("    ether type != arp {} numgen random mod 100 < {} drop\n", match, each.percent);

  // Declaring the table first lets the deletion succeed if it does not exist yet.
  std::string script = "table bridge faults\ndelete table bridge faults\n";
  if (!rules.empty())
    script +=
        "table bridge faults {\n  chain passing {\n    type filter hook forward priority 0;\n" + rules + "  }\n}\n";
  return script;
}

} // namespace troupe::tools::chaos::live
