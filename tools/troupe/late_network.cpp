#include "tools/troupe/late_network.hpp"
#include "tools/troupe/machine.hpp"
#include <algorithm>

namespace troupe::tools {

namespace {

bool is_missing(const std::string& address) { return address.empty() || address == no_address || address == "::1"; }

} // namespace

late_network::late_network(const start_settings& s, const actors::cluster::cluster_config& config) {
  namespace services = policies::services;
  for (const auto family : services::families_in(config.cluster_cidr))
    if (services::item_for(family, s.cluster.node_ips()).empty() &&
        is_missing(services::item_for(family, config.node_ips())))
      awaited_.push_back(family);
}

bool late_network::came() const {
  return std::ranges::any_of(awaited_, [](auto family) { return !is_missing(host_address(family)); });
}

} // namespace troupe::tools
