#pragma once
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/apiserver/authorization/node_rules.hpp"
#include "policies/apiserver/authorization/role_index.hpp"

namespace troupe::policies::authorization {

/// What the chain decides with. Both may be null: then the program's own components and `system:masters` can work, and
/// the others see what an empty cluster shows them.
struct authorization_view {
  const role_index* roles = nullptr; ///< of the objects in the store
  const node_references* references = nullptr;
};

/// Whether a verdict that allows says by what. Requests are decided without it, people who ask are told.
enum class reasons : std::uint8_t { of_refusals, all };

/// The chain of authorizers: members of "system:masters" may do everything, then nodes by their rules, then roles.
/// Never `no_opinion`: what nobody allows is denied.
[[nodiscard]] verdict authorize(const attributes& request, const authorization_view& view,
                                reasons wanted = reasons::all);

/// What a user may do in a namespace and at the cluster scope, as far as rules can say it.
struct rule_list {
  std::vector<policy_rule> rules;
  bool incomplete = false; ///< a node's rights depend on its pods
  std::string error;       ///< why it is incomplete, or which roles are missing
};
[[nodiscard]] rule_list rules_for(const user& who, std::string_view ns, const authorization_view& view);

/// Whether a host without a kubelet makes a request that it needs for DNS, the proxy or ingress. It may write Events,
/// and report its ports on the Lease with its name. A role could not express the latter.
[[nodiscard]] bool is_allowed_for_host(const attributes& request);

} // namespace troupe::policies::authorization
