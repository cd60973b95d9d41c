#include "policies/cluster/join/dual_stack.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <fmt/format.h>

namespace troupe::policies::joining {

bool adds_family(const cluster_settings& current, const cluster_settings& wanted) {
  // The wrong order also counts, so that `with_second_family` explains it.
  const auto extends = [](const std::string& list, const std::string& cidr) {
    return list.starts_with(cidr + ",") || list.ends_with("," + cidr);
  };
  return extends(wanted.cluster_cidr, current.cluster_cidr) || extends(wanted.service_cidr, current.service_cidr);
}

error_or<cluster_settings> with_second_family(cluster_settings current, const cluster_settings& wanted) {
  const auto pods = network::parse_subnets(wanted.cluster_cidr), services = network::parse_subnets(wanted.service_cidr);
  if (pods.size() != 2 || services.size() != 2 || to_text(pods[0]) != current.cluster_cidr ||
      to_text(services[0]) != current.service_cidr)
    return failure(fmt::format("to make the cluster dual-stack, pass both --cluster-cidr {},CIDR and "
                               "--service-cidr {},CIDR",
                               current.cluster_cidr, current.service_cidr));
  if (pods[1].overlaps(services[1]))
    return failure(fmt::format("--cluster-cidr {} overlaps --service-cidr {}; choose separate CIDRs", to_text(pods[1]),
                               to_text(services[1])));
  // Existing nodes may have any index.
  if (const auto needed = network::node_capacity(current.cluster_cidr);
      network::node_capacity(to_text(pods[1])) < needed)
    return failure(fmt::format("--cluster-cidr: {} must have room for the {} nodes of {}; choose a shorter "
                               "prefix length",
                               to_text(pods[1]), needed, current.cluster_cidr));
  current.cluster_cidr = wanted.cluster_cidr;
  current.service_cidr = wanted.service_cidr;
  return current;
}

} // namespace troupe::policies::joining
