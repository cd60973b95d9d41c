#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::controllers {

namespace json = boost::json;

/// While a pod has it, the pod is not counted in its Job's status, and cannot disappear.
inline constexpr std::string_view job_tracking_finalizer = "batch.kubernetes.io/job-tracking";
/// Annotation and label with the index of the work that a pod of an indexed Job does.
inline constexpr std::string_view completion_index_key = "batch.kubernetes.io/job-completion-index";
inline constexpr std::string_view index_failures_key = "batch.kubernetes.io/job-index-failure-count";
inline constexpr std::string_view ignored_failures_key = "batch.kubernetes.io/job-index-ignored-failure-count";

[[nodiscard]] bool is_tracked(const api::object& pod) noexcept;
void begin_tracking(json::object& pod);
void end_tracking(json::object& pod);

/// Empty if the pod does not say, or says nonsense.
[[nodiscard]] std::optional<std::int64_t> completion_index(const api::object& pod) noexcept;

/// How many pods of an index failed before this one. Each pod carries it on to the next.
struct index_failures {
  std::int64_t counted = 0;
  std::int64_t ignored = 0; ///< by the pod failure policy; they only slow down
  [[nodiscard]] std::int64_t all() const noexcept { return counted + ignored; }
};
[[nodiscard]] index_failures index_failures_of(const api::object& pod) noexcept;

/// When a finished pod ended: the end of its last container, or else the best guess.
[[nodiscard]] api::time_point end_of(corev1::pod pod) noexcept;

/// A pod to make.
struct job_pod_order {
  std::optional<std::int64_t> index;
  std::optional<index_failures> failures; ///< of a Job with a limit per index
};
[[nodiscard]] json::object job_pod(const api::object& job, const job_pod_order& order);

/// What a Job's `podFailurePolicy` wants to be done about a failed pod.
struct failure_verdict {
  enum class action : std::uint8_t { none, count, ignore, fail_index, fail_job };
  action what = action::none;
  std::string message; ///< of a Job that fails

  /// Whether the failure uses up a back-off limit.
  [[nodiscard]] bool counts() const noexcept { return what != action::ignore; }
};

/// The first rule that fits decides. Without a policy all failures count.
[[nodiscard]] failure_verdict judge_failure(batchv1::pod_failure_policy policy, corev1::pod pod);

} // namespace troupe::policies::controllers
