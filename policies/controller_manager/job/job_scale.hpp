#pragma once
#include "policies/controller_manager/job/job_backoff.hpp"

namespace troupe::policies::controllers {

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
