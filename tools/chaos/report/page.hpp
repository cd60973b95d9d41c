#pragma once
#include "policies/diagnostics/chaos/scenario.hpp"
#include "tools/chaos/report/report.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::chaos {

/// A page for people that needs nothing else: the verdict, a table of the runs, and of those that failed and the first
/// few others, faults, leaders, availability, throughput and latency over time.
[[nodiscard]] std::string page_of(const policies::chaos::scenario& what, const std::vector<report>& runs);

/// Makes any bytes safe for HTML and XML. Invalid UTF-8 and control characters are replaced.
[[nodiscard]] std::string escaped(std::string_view text);

/// The start of an HTML report, up to its body.
[[nodiscard]] std::string page_head(std::string_view title);

/// Returns the legend of a chart. Each entry has a CSS class and its meaning.
[[nodiscard]] std::string legend_of(std::initializer_list<std::pair<const char*, const char*>> entries);

struct test_case {
  std::string name;
  double seconds = 0;
  std::string failure; ///< Why a check failed.
  std::string error;   ///< Why there is no result.
  std::string output{};
};
[[nodiscard]] std::string junit_of(std::string_view suite, const std::vector<test_case>& cases);

} // namespace troupe::tools::chaos
