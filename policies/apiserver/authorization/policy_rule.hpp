#pragma once
#include "policies/api/json.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include <string>
#include <vector>

namespace troupe::policies::authorization {

/// A PolicyRule of rbac.authorization.k8s.io/v1. "*" stands for all; a path may end in "*".
struct policy_rule {
  std::vector<std::string> verbs;
  std::vector<std::string> api_groups;
  std::vector<std::string> resources;      ///< "pods", "pods/log", "*/scale"
  std::vector<std::string> resource_names; ///< empty means every name
  std::vector<std::string> non_resource_urls;

  bool operator==(const policy_rule&) const = default;
};

/// Whether the rule covers the request, wherever it is and whoever asks.
[[nodiscard]] bool allows(const policy_rule& rule, const attributes& request) noexcept;

/// Everything on all resources, and on all paths: what "cluster-admin" grants.
[[nodiscard]] const std::vector<policy_rule>& full_authority();

/// The rules of a Role or ClusterRole document.
[[nodiscard]] std::vector<policy_rule> read_rules(const api::json::object& role);

/// As Kubernetes writes a rule into messages: `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`.
[[nodiscard]] std::string compact_text(const policy_rule& rule);
/// `["a" "b"]`, as Go prints a list of strings.
[[nodiscard]] std::string quoted_list(const std::vector<std::string>& list);

} // namespace troupe::policies::authorization
