#pragma once
#include "policies/framework/health/problem.hpp"
#include "policies/framework/identity.hpp"
#include "policies/framework/node_record.hpp"
#include <set>

// Compares the links of a node with the members and components that its cluster should have.
namespace troupe::policies::cluster {

/// Returns a problem for each member that `self` should have a link to, but does not. A control-plane node also gets
/// one for each cluster-wide component that is needed or assigned, but that no linked member has.
/// A node that reaches no quorum and no majority of the control plane reports itself instead of the members.
[[nodiscard]] std::vector<health::problem> missing_members(const node_identity& self,
                                                           const std::vector<node_record>& nodes,
                                                           const std::set<std::uint64_t>& linked,
                                                           bool has_quorum = true);

/// Returns whether the links show that `self` is a member. If they do not, it must ask an API server.
[[nodiscard]] bool links_prove_membership(const node_identity& self, const std::vector<node_record>& nodes,
                                          const std::set<std::uint64_t>& linked);

/// The incident that a node records when it rejects the copy of a member.
[[nodiscard]] health::problem clone_incident(const std::string& name, const std::string& address);
/// The error for the copy.
[[nodiscard]] std::string clone_error(const std::string& name);

} // namespace troupe::policies::cluster
