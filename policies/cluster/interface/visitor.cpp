#include "policies/cluster/interface/visitor.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

visitor visitor_of(const certificate_subject& who, const node_identity& host) {
  auto& groups = who.organizations;
  if (std::find(groups.begin(), groups.end(), "system:masters") != groups.end()) return visitor::everybody;
  auto node = identity_of(who);
  return node && node->id == host.id ? visitor::own_node : visitor::refused;
}

} // namespace troupe::policies::cluster
