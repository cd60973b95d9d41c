#pragma once
#include "policies/api/cel/cel.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

/// Expressions in CEL about an admission request.
namespace troupe::policies::webhooks {

/// `object`, `oldObject`, `request`, `authorizer` and `authorizer.requestResource`.
[[nodiscard]] const std::vector<cel::variable>& request_variables();

/// What an expression must give.
enum class outcome : std::uint8_t { anything, truth, text, text_or_null, object, json_patch };

struct expression {
  std::string source;
  error_or<cel::program> program; ///< or what is wrong with it, in Kubernetes' words
};
[[nodiscard]] expression compile_expression(std::string_view source, std::span<const cel::variable> variables,
                                            outcome wanted);

/// Evaluates expressions about one AdmissionRequest, within one budget of costs. Views the request.
class request_scope {
public:
  request_scope(const api::json::value& request, const cel::access_review& review, std::vector<cel::binding> more = {});
  /// An error names the expression.
  [[nodiscard]] cel::result evaluate(const expression& one);

private:
  api::json::value sender_, own_resource_; ///< of `authorizer` and `authorizer.requestResource`
  cel::scope scope_;
  std::uint64_t budget_ = cel::request_cost_budget;
};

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
