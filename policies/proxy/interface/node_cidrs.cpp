#include "policies/proxy/interface/node_cidrs.hpp"
#include <algorithm>

namespace troupe::policies::network {

namespace {

int node_host_bits(const subnet& cluster) { return cluster.base.bits() - node_cidr_bits(cluster.family()); }

} // namespace

std::uint32_t node_capacity(std::string_view cluster_cidrs) {
  const auto all = parse_subnets(cluster_cidrs);
  int index_bits = 16;
  for (const auto& cidr : all)
    index_bits = std::min(index_bits, node_cidr_bits(cidr.family()) - cidr.bits);
  return all.empty() || index_bits < 0 ? 0 : std::uint32_t{1} << index_bits;
}

subnet node_cidr(const subnet& cluster, std::uint32_t index) noexcept {
  return {cluster.base.plus(text::uint128{index} << node_host_bits(cluster)), node_cidr_bits(cluster.family())};
}

std::string node_cidrs(std::string_view cluster_cidrs, std::string_view primary) {
  std::string out(primary);
  const auto cluster = parse_subnets(cluster_cidrs);
  const auto own = parse_subnet(primary);
  if (cluster.size() != 2 || !own || !cluster[0].contains(*own) || own->bits != node_cidr_bits(own->family()))
    return out;
  const auto index = (own->base.number() - cluster[0].base.number()) >> node_host_bits(cluster[0]);
  if (index >= node_capacity(cluster_cidrs)) return out;
  return out + "," + to_text(node_cidr(cluster[1], static_cast<std::uint32_t>(index)));
}

} // namespace troupe::policies::network
