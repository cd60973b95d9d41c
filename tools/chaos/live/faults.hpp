#pragma once
#include "policies/text/error.hpp"
#include "tools/chaos/live/layout.hpp"

namespace troupe::tools::chaos::live {

/// Optional features that some faults need.
struct fault_support {
  bool netem = false;      ///< The kernel has the netem queueing discipline.
  bool containers = false; ///< Pods run real processes.
};

/// How the live engine injects a fault. Each effect lasts until the fault ends.
struct fault_actions {
  bool kills_process = false;
  bool cuts_power = false; ///< All processes of the host exit, and its unsynced data is lost.
  bool pauses_process = false;
  bool fills_disk = false;
  bool drops_packets = false; ///< The caller must apply a new `packet_filter_script`.
  bool kills_container = false;
  bool injected_by_node = false; ///< The node injects and ends the fault itself, on a request to its chaos API.
  std::vector<words> inject_commands, heal_commands;
};

/// Returns the actions for a run with that ID and number of hosts, or the reason why it cannot inject the fault.
[[nodiscard]] error_or<fault_actions> actions_for(const policies::chaos::fault& fault, std::string_view run_id,
                                                  std::uint64_t hosts, fault_support support);

/// Returns an nftables script that replaces the bridge's rules with those of all active faults. ARP is never dropped,
/// because a one-way partition would then soon block both directions.
[[nodiscard]] std::string packet_filter_script(const std::vector<policies::chaos::fault>& active, std::uint64_t hosts);

} // namespace troupe::tools::chaos::live
