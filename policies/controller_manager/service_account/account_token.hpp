#pragma once
#include "policies/api/legacy_token.hpp"
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <functional>

namespace troupe::policies::controllers {

inline const api::group_resource secrets_type{"", "secrets"}, accounts_type{"", "serviceaccounts"};
inline constexpr std::string_view account_token_type = "kubernetes.io/service-account-token",
                                  account_name_annotation = "kubernetes.io/service-account.name",
                                  account_uid_annotation = "kubernetes.io/service-account.uid";

[[nodiscard]] bool is_account_token(const api::object& secret) noexcept;
/// The service account that a token is for.
[[nodiscard]] api::object_key account_of_token(const api::object& secret);

struct account_token_view {
  const api::object_table& secrets;
  const api::object_table& accounts;
  const std::string& certificate; ///< the cluster's CA
  /// A token for the account that holds as long as the Secret; empty if none can be made.
  const std::function<std::string(const api::object& account, std::string_view secret)>& make_token;
};

/// Fills a Secret of the type `kubernetes.io/service-account-token` with a token, the cluster's CA and the namespace,
/// and removes it when its account is gone.
[[nodiscard]] plan plan_account_token(const account_token_view& view, const api::object_key& key, api::time_point now);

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
