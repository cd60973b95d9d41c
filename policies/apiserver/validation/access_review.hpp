#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"
#include <string_view>

namespace troupe::policies::validation {

/// A SubjectAccessReview, SelfSubjectAccessReview or LocalSubjectAccessReview: asks about either a resource or a path,
/// and has no metadata but the namespace of a local one.
[[nodiscard]] api::field_errors validate_access_review(std::string_view kind, const api::json::object& review);

} // namespace troupe::policies::validation
