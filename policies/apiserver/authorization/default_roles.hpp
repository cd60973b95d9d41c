#pragma once
#include "policies/api/object.hpp"
#include "policies/apiserver/authorization/role_index.hpp"
#include <cstdint>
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

/// What brings one of the default objects to where it should be.
struct repair {
  enum class action : std::uint8_t {
    none,
    create,
    update,
    remove ///< and create: a binding's role cannot be changed
  };
  action what = action::none;
  api::json::object body; ///< of `create` and `update`
};

/// Compares a default role or binding with what is in the store (null: nothing), as Kubernetes does at each start:
/// rules, subjects, selectors, labels and annotations that are missing are added, what somebody has added stays, and
/// one whose annotation `rbac.authorization.kubernetes.io/autoupdate` is "false" is left alone.
[[nodiscard]] repair reconcile(const api::json::object& expected, const api::object* present);

} // namespace troupe::policies::authorization
