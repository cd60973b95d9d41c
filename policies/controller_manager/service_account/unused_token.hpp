#pragma once
#include "policies/api/legacy_token.hpp"
#include "policies/controller_manager/service_account/account_token.hpp"

namespace troupe::policies::controllers {

struct unused_token_view {
  const api::object_table& secrets;
  const api::object_table& accounts;
  const api::object_table& pods;
  api::duration patience = std::chrono::hours(24 * 365);
};

/// Kubernetes once made a token for each service account and listed it in `secrets` of the account. Such a token that
/// nobody has used for a year, and that no pod mounts, is marked as invalid, and removed after another year.
[[nodiscard]] plan plan_unused_token(const unused_token_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
