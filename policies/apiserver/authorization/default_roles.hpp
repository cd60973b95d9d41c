#pragma once
#include "policies/apiserver/authorization/role_index.hpp"
#include <vector>

namespace troupe::policies::authorization {

/// The roles and bindings that every cluster has, with the names, labels and rules of Kubernetes 1.36: "cluster-admin",
/// "admin", "edit", "view", "system:discovery", … Roles come before the bindings that name them, and the binding
/// "cluster-admin" comes last. Made anew at each call.
[[nodiscard]] std::vector<api::json::object> default_objects();

/// What counts until these objects are in the store: discovery and self reviews for all who are authenticated, health
/// and version for everybody, the issuer's keys for service accounts.
[[nodiscard]] const role_index& initial_roles();
/// Whether the default objects are all there, or were.
[[nodiscard]] bool has_defaults(const role_index& roles);

/// What the program's own components may do, whatever is in the store: scheduler and controller manager.
[[nodiscard]] const role_index& component_roles();

} // namespace troupe::policies::authorization
