#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/proxy/network/cluster_cidrs.hpp"
#include <string>
#include <vector>

namespace troupe::tools {

/// The routes and addresses of this host, without default routes and without those that Troupe created.
[[nodiscard]] std::vector<policies::network::used_network> host_networks();

/// Prints a warning for each of the cluster's CIDRs that overlaps a network of this host.
void warn_about_overlaps(const actors::cluster::cluster_config& config);

} // namespace troupe::tools
