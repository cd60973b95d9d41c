#pragma once
#include "policies/apiserver/authorization/authorizer.hpp"
#include <string_view>
#include <vector>

namespace troupe::policies::authorization {

/// What of `wanted` none of `held` covers, cut into rules of one verb, resource and name each. Empty: all is covered.
[[nodiscard]] std::vector<policy_rule> missing_rules(const std::vector<policy_rule>& held,
                                                     const std::vector<policy_rule>& wanted);

/// Whether an update changes only what the garbage collector changes, so that it needs no further permission.
[[nodiscard]] bool changes_ownership_only(const api::json::object& body, const api::json::object& old);

/// A write of a role or a binding.
struct grant_write {
  const user& who;
  std::string_view resource;               ///< "roles", "clusterroles", "rolebindings", "clusterrolebindings"
  std::string_view ns, name;               ///< from the URL; no name on create
  const api::json::object& body;           ///< with its defaults
  const api::json::object* old = nullptr;  ///< null on create
};

/// Nobody gives away more than he has: 403 in Kubernetes' words unless the user holds all rights that the role has or
/// that the binding grants, or has the verb "escalate" on the role, "bind" on the role that is bound. 404 for a binding
/// of a role that is not there.
[[nodiscard]] api::result<void> check_escalation(const grant_write& write, const authorization_view& view);

} // namespace troupe::policies::authorization
