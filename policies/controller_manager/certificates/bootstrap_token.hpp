#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// Whether the Secret is a bootstrap token: of the type `bootstrap.kubernetes.io/token` in kube-system.
[[nodiscard]] bool is_bootstrap_token(const api::object& secret) noexcept;

/// Removes a bootstrap token when its `expiration` has come. One that cannot be read counts as past.
[[nodiscard]] plan plan_bootstrap_token(const api::object_table& secrets, const api::object_key& key,
                                        api::time_point now);

} // namespace troupe::policies::controllers
