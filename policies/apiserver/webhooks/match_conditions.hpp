#pragma once
#include "policies/apiserver/webhooks/expression.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

namespace troupe::policies::webhooks {

/// The `matchConditions` of one webhook or policy.
class match_conditions {
public:
  explicit match_conditions(const api::json::array* declared,
                            std::span<const cel::variable> variables = request_variables());

  /// Whether all are true of an AdmissionRequest. One that is false goes before one that fails.
  [[nodiscard]] error_or<bool> hold_for(const api::json::value& request, const cel::access_review& review = {}) const;
  [[nodiscard]] error_or<bool> hold_in(request_scope& scope) const;

private:
  std::vector<expression> all_;
};

} // namespace troupe::policies::webhooks
