#pragma once
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The machine of a live run: one namespace of the network for each host, and one with the bridge between them, so that
/// no interface of a run is seen outside. Commands are made here and carried out elsewhere.
namespace troupe::tools::chaos::live {

using words = std::vector<std::string>;

[[nodiscard]] std::string namespace_prefix(std::string_view id);
/// Of host 1 to n; 0: the bridge's.
[[nodiscard]] std::string namespace_of(std::string_view id, std::uint64_t node);
/// Of the temporary directory.
[[nodiscard]] std::string folder_name(std::string_view id);
/// "10.77.0.11" and so on; 0: the bridge's, from which clients ask.
[[nodiscard]] std::string address_of(std::uint64_t node);
/// It is the same after each boot, because neighbors cache it.
[[nodiscard]] std::string hardware_address(std::uint64_t node);
/// The bridge's end of the host's wire.
[[nodiscard]] std::string port_of(std::uint64_t node);

/// What makes the network without hosts, in this order.
[[nodiscard]] std::vector<words> bridge_commands(std::string_view id);
/// What gives a host its network, with the same address each time.
[[nodiscard]] std::vector<words> plug_commands(std::string_view id, std::uint64_t node);
/// What takes it away again, with all that the host has made in it.
[[nodiscard]] std::vector<words> unplug_commands(std::string_view id, std::uint64_t node);
[[nodiscard]] words within(std::string_view name_space, const words& command);

// A process, a file, a mount, a route and an nftables table that are on each host of a live run and do not belong to
// Troupe. No fault may make a node touch them. Both commands run on the host, with a directory for the files.

[[nodiscard]] std::vector<std::string> create_bystanders_command(const std::string& directory);
/// The command prints the bystanders that are missing or changed, and nothing if all are intact.
[[nodiscard]] std::vector<std::string> check_bystanders_command(const std::string& directory);

} // namespace troupe::tools::chaos::live
