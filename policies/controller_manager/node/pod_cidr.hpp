#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/node_record.hpp"
#include <map>
#include <span>

namespace troupe::policies::controllers {

struct pod_cidr_view {
  const api::object_table& nodes;
  std::span<const cluster::node_record> members;
  std::string_view cluster_cidr;
};

/// The CIDRs that have been chosen for Nodes which do not show them yet, by Node name.
using pod_cidr_offers = std::map<std::string, std::string>;

/// Whether a Node has no pod CIDR, or none for the secondary family.
[[nodiscard]] bool lacks_pod_cidr(corev1::node node, std::string_view cluster_cidr);

/// Gives a stock Node without a pod CIDR the highest free /24. Joining Troupe nodes get the lowest, which this never
/// takes, so that both can allocate at the same time. After a cluster has become dual-stack, every Node gets its
/// second CIDR. Event: CIDRNotAvailable.
[[nodiscard]] plan plan_pod_cidr(const pod_cidr_view& view, const api::object_key& key, pod_cidr_offers& offers);

} // namespace troupe::policies::controllers
