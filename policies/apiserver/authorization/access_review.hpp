#pragma once
#include "policies/apiserver/authorization/authorizer.hpp"

namespace troupe::policies::authorization {

/// What the `spec` of an access review asks about.
[[nodiscard]] attributes asked_by(const api::json::object& spec, user who);
/// Returns the `evaluationError` about selectors that `asked_by` ignores, or an empty string. Ignoring a requirement is
/// safe, because it only widens the access that is checked.
[[nodiscard]] std::string selector_errors(const api::json::object& spec);
/// Adds the selectors of a request to the `resourceAttributes` of a review. Invalid ones are left out.
void add_selectors(const attributes& request, api::json::object& resource);
/// The user whom a review names that is not about its sender.
[[nodiscard]] user subject_of(const api::json::object& spec);

/// The `status` of an access review.
[[nodiscard]] api::json::object review_status(const verdict& verdict);
/// The `status` of a SelfSubjectRulesReview.
[[nodiscard]] api::json::object rules_status(const rule_list& list);

} // namespace troupe::policies::authorization
