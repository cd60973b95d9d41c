#pragma once
#include "policies/apiserver/authorization/authorizer.hpp"

namespace troupe::policies::authorization {

/// What the `spec` of an access review asks about.
[[nodiscard]] attributes asked_by(const api::json::object& spec, user who);
/// The user whom a review names that is not about its sender.
[[nodiscard]] user subject_of(const api::json::object& spec);

/// The `status` of an access review.
[[nodiscard]] api::json::object review_status(const verdict& verdict);
/// The `status` of a SelfSubjectRulesReview.
[[nodiscard]] api::json::object rules_status(const rule_list& list);

} // namespace troupe::policies::authorization
