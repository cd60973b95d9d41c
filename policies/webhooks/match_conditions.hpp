#pragma once
#include "policies/api/json.hpp"
#include "policies/cel/cel.hpp"
#include <string>
#include <vector>

namespace troupe::policies::webhooks {

/// An expression about `object`, `oldObject` and `request`.
[[nodiscard]] tl::expected<cel::program, std::string> compile_condition(std::string_view expression);

/// The `matchConditions` of one webhook.
class match_conditions {
public:
  explicit match_conditions(const api::json::array* declared);

  /// Whether all are true of an AdmissionRequest. One that is false goes before one that fails.
  [[nodiscard]] tl::expected<bool, std::string> hold_for(const api::json::value& request) const;

private:
  std::vector<std::pair<std::string, tl::expected<cel::program, std::string>>> all_; ///< with their sources
};

} // namespace troupe::policies::webhooks
