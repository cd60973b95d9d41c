#pragma once
#include "policies/api/editors/networking_v1.hpp"
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <functional>

namespace troupe::policies::traffic {

// NetworkPolicies select cluster DNS and ingress controllers by the labels of their pods, but the built-in ones run on
// hosts. A companion policy allows their addresses, so that any implementation of NetworkPolicies admits them.

inline const api::group_resource network_policies_type{"networking.k8s.io", "networkpolicies"};

struct companion_kind {
  std::string_view label, name_prefix;
  std::string_view allowed; ///< The name of the built-in component, for messages

  /// Returns the key of a companion's source, or nothing for any other policy.
  [[nodiscard]] std::optional<api::object_key> source_of(const api::object& policy) const;
};

/// Adds the policy type and the rules of a companion. Returns false if the source needs none.
using companion_rules = std::function<bool(const api::object& source, networkingv1::network_policy_spec_editor spec)>;

/// Creates, updates or deletes the companion of a policy. For a companion, deletes it if its source is gone.
[[nodiscard]] controllers::plan plan_companion(const companion_kind& kind, const api::object_table& policies,
                                               const api::object_key& key, const companion_rules& add_rules);

/// Returns the CIDR that contains only this address.
[[nodiscard]] std::string host_cidr(std::string_view address);

} // namespace troupe::policies::traffic
