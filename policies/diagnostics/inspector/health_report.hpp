#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/framework/health/problem.hpp"
#include <map>
#include <vector>

namespace troupe::policies::inspection {

inline constexpr const char* problems_path = "/troupe/v1/inspect/problems";
/// The start of the evidence of a health problem in a diagnosis.
inline constexpr std::string_view health_report_source = "the health report of ";

/// The response of `problems_path`.
struct health_report {
  std::vector<health::listed_problem> problems;
  std::size_t checked = 0;                      ///< The number of nodes that responded.
  std::map<std::string, std::string> unchecked; ///< The errors of the other nodes, by node name.
  api::time_point read_at{};                    ///< The ages of the problems refer to this time, if it is set.
};

[[nodiscard]] health_report read_health_report(const api::json::object& response);
[[nodiscard]] api::json::array problem_documents(const std::vector<health::listed_problem>& problems);
/// Returns the subject, if there is one, and the cause.
[[nodiscard]] std::string problem_message(const health::problem_text& found);
/// Says that there are no problems only about nodes that responded.
[[nodiscard]] std::string health_text(const health_report& report);

} // namespace troupe::policies::inspection
