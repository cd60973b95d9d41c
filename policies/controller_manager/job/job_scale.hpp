#pragma once
#include "policies/controller_manager/job/job_census.hpp"

namespace troupe::policies::controllers {

/// The last failures of a Job's pods since a pod succeeded. Remembered, because pods that are deleted leave no trace.
struct job_failures {
  std::string job_uid;
  std::optional<api::time_point> last_success;
  std::map<std::string, api::time_point, std::less<>> ends; ///< by uid of the pod; as many as make a difference
};

/// Adds what the pods tell. To see a pod twice makes no difference.
void note_failures(job_failures& known, const job_census& census);

/// How long no pod is to be made after failures in a row: 10 s, 20 s, 40 s, … 10 min from the end of the last one.
[[nodiscard]] api::duration job_backoff(const job_failures& known, api::time_point now);
[[nodiscard]] api::duration job_backoff(std::int64_t failures, api::time_point last_end, api::time_point now);

/// At most so many pods are made or removed in one turn, and so many new ends noted in a status.
inline constexpr std::size_t job_burst_max = 500;

/// Which pods a Job needs more or less. One turn either removes or makes pods.
struct job_scaling {
  std::vector<api::object_ptr> surplus;  ///< they go uncounted
  std::vector<job_pod_order> orders;
  std::optional<api::duration> wait;     ///< until a back-off is over
};
[[nodiscard]] job_scaling scale_job(const job_census& census, const job_failures& failures, api::time_point now);

} // namespace troupe::policies::controllers
