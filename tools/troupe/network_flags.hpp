#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "tools/troupe/flag_group.hpp"

/// The flags of `troupe up` and `troupe node` that take addresses and CIDRs.
namespace troupe::tools {

void declare_network_flags(CLI::App& app, actors::cluster::requested_network& requested);
void declare_node_ip(const flag_group& group, actors::cluster::cluster_config& config);

/// Returns why other hosts cannot connect to the address, or an empty string. An empty value is valid.
[[nodiscard]] std::string unicast_address_error(const std::string& value);
/// Also rewrites a valid address in its canonical form.
[[nodiscard]] std::string normalize_unicast_address(std::string& value);

} // namespace troupe::tools
