#pragma once
#include "policies/api/object_table.hpp"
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

/// Gives a stock Node without a pod CIDR the highest free /24. Joining Troupe nodes get the lowest, which this never
/// takes, so that both can allocate at the same time. Event: CIDRNotAvailable.
[[nodiscard]] plan plan_pod_cidr(const pod_cidr_view& view, const api::object_key& key, pod_cidr_offers& offers);

} // namespace troupe::policies::controllers
