#pragma once
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/diagnostics/why/scan.hpp"

namespace troupe::policies::inspection {

/// A reason's message, divided for display.
struct reason_wording {
  std::string sentence; ///< Without the prefixes that the layers of the container runtime add
  std::string context;  ///< Further sentences, and the settings behind the reason
};
[[nodiscard]] reason_wording wording_of(const reason& found);

/// A reason that stands for all its repetitions by owners, replicas and Events.
struct reason_group {
  const reason* first = nullptr;
  std::vector<std::string> others = {}; ///< The other objects that have it
};
/// The root cause comes first. The result points into `reasons`.
[[nodiscard]] std::vector<reason_group> group_reasons(const std::vector<reason>& reasons);

/// Combines the problems that only say that the same node is down.
[[nodiscard]] std::vector<problem> group_problems(std::vector<problem> problems);

inline constexpr std::string_view reported_by = " (reported by ";

/// Sets `node` to the node that a problem is about, instead of the one that reports it, and lists such a problem once.
/// It is empty for a problem of the whole cluster.
[[nodiscard]] health_report attribute_problems(health_report report);

} // namespace troupe::policies::inspection
