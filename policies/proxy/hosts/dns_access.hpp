#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::traffic {

// NetworkPolicies usually allow DNS by selecting the kube-dns pods or port 53. The built-in DNS runs on hosts and on
// another port, so a CNI plugin that enforces such a policy would block it. A companion policy allows its addresses.

inline const api::group_resource network_policies_type{"networking.k8s.io", "networkpolicies"};

struct dns_access_view {
  const api::object_table &policies, &namespaces, &slices;
  std::string_view dns_address; ///< If empty, no policy needs a companion.
};

/// Returns the key of a companion's source, or nothing for any other policy.
[[nodiscard]] std::optional<api::object_key> source_of_companion(const api::object& policy);

/// Creates, updates or deletes the companion of a policy. For a companion, deletes it if its source is gone.
[[nodiscard]] controllers::plan plan_dns_access(const dns_access_view& view, const api::object_key& key);

} // namespace troupe::policies::traffic
