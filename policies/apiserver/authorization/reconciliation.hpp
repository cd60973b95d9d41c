#pragma once
#include "policies/api/object.hpp"
#include <cstdint>

namespace troupe::policies::authorization {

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
