#pragma once
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/text/error.hpp"

/// What webhooks of authentication and authorization are sent, and what their answers mean.
namespace troupe::policies::authentication {

/// A TokenReview. `version` is "v1" or "v1beta1", here and below.
[[nodiscard]] std::string token_review(std::string_view token, std::string_view version);
/// The user, or why there is none.
[[nodiscard]] error_or<admission::user> reviewed_user(std::string_view answer);

/// A SubjectAccessReview.
[[nodiscard]] std::string access_review(const authorization::attributes& wanted,
                                        const std::map<std::string, std::vector<std::string>>& extra,
                                        std::string_view version);
/// What cannot be read allows nothing.
[[nodiscard]] authorization::verdict reviewed_access(std::string_view answer);

} // namespace troupe::policies::authentication
