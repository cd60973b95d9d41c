#pragma once
#include "policies/diagnostics/inspector/recent_requests.hpp"
#include "policies/diagnostics/inspector/waterfall.hpp"

namespace troupe::policies::inspection {

struct waterfall_view {
  bool steps = false;                  ///< Shows one flat table of steps instead of the phases.
  std::vector<std::string> expanded{}; ///< Phases whose steps are shown: numbers, parts of names, or "all"
};

/// Cuts the rows at `columns`, unless that is 0.
[[nodiscard]] std::string waterfall_text(const trace_waterfall& waterfall, std::size_t columns,
                                         const waterfall_view& view = {});

/// Without `all`, shows only the newest entries, and fits them into `columns` unless that is 0.
[[nodiscard]] std::string recent_requests_text(const node_results<requests_report>& results, bool all,
                                               std::size_t columns);

} // namespace troupe::policies::inspection
