#pragma once
#include "policies/api/object.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include <cstdint>
#include <string>

namespace troupe::policies::controllers {

namespace json = boost::json;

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
