#include "actors/framework/settings/process_config.hpp"
#include "policies/api/services/serving_hosts.hpp"

namespace troupe::actors {

std::vector<std::uint16_t> process_config::own_tcp_ports() const {
  return {runs(component::apiserver) ? api_port : std::uint16_t{0}, link_port, kubelet_port, etcd_port,
          policies::services::cluster_dns_port};
}

} // namespace troupe::actors
