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

} // namespace troupe::policies::webhooks
