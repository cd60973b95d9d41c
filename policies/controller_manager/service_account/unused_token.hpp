#pragma once
#include "policies/controller_manager/service_account/account_token.hpp"

namespace troupe::policies::controllers {

/// When a token of a Secret was used last, as a date; the API server writes it.
inline constexpr std::string_view last_used_label = "kubernetes.io/legacy-token-last-used",
                                  /// Since when it counts no more, because nobody used it.
    invalid_since_label = "kubernetes.io/legacy-token-invalid-since";

/// A date in UTC, as these labels have it: "2026-12-24".
[[nodiscard]] std::string date_of(api::time_point time);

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
