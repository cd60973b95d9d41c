#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/diagnostics/inspector/node_result.hpp"
#include "policies/framework/pod_failures/failure_log.hpp"

namespace troupe::policies::inspection {

inline constexpr std::string_view lookups_check = "failed DNS lookups", requests_check = "denied API requests",
                                  drops_check = "dropped connections";

struct seen_failure {
  pod_failures::failure_kind kind{};
  std::string subject{}, detail{};
  std::int64_t count = 1;
  std::chrono::milliseconds age{}; ///< Of the last repetition
};

/// What the nodes have recorded for one pod.
struct failure_history {
  std::vector<seen_failure> failures{};
  std::vector<std::string> checked{}, not_checked{};
};

/// Merges the reports of all nodes.
/// `elapsed` is the duration of the whole query, by which the ages of two nodes can disagree.
[[nodiscard]] failure_history read_failure_history(corev1::pod pod,
                                                   const node_results<pod_failures::failure_report>& nodes,
                                                   std::chrono::milliseconds elapsed);

/// Returns a history in which nothing is checked, for this reason.
[[nodiscard]] failure_history unread_failure_history(std::string_view cause);

/// Returns the SubjectAccessReview that shows whether a denied request of the pod would be allowed now.
[[nodiscard]] api::json::object access_review_for(corev1::pod pod, const seen_failure& request);

} // namespace troupe::policies::inspection
