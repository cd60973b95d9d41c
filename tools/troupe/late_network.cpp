#include "tools/troupe/late_network.hpp"
#include "tools/troupe/machine.hpp"

namespace troupe::tools {

late_network::late_network(const start_settings& s, const actors::cluster::cluster_config& config)
    : awaited_(s.cluster.node_ip.empty() && config.node_ip == no_address) {}

bool late_network::came() const { return awaited_ && host_address() != no_address; }

} // namespace troupe::tools
