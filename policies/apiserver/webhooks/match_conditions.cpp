#include "policies/apiserver/webhooks/match_conditions.hpp"

namespace troupe::policies::webhooks {

match_conditions::match_conditions(const api::json::array* declared, std::span<const cel::variable> variables) {
  if (!declared) return;
  for (auto& condition : *declared)
    all_.push_back(compile_expression(api::string_at(condition, {"expression"}), variables, outcome::truth));
}

error_or<bool> match_conditions::hold_for(const api::json::value& request, const cel::access_review& review) const {
  if (all_.empty()) return true;
  request_scope scope(request, review);
  return hold_in(scope);
}

error_or<bool> match_conditions::hold_in(request_scope& scope) const {
  std::string failure;
  for (auto& condition : all_) {
    const auto result = scope.evaluate(condition);
    if (result.ok() && !result.is_true()) return false;
    if (!result.ok() && failure.empty()) failure = result.error;
  }
  if (!failure.empty()) return tl::unexpected(std::move(failure));
  return true;
}

} // namespace troupe::policies::webhooks
