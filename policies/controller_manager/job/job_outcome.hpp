#pragma once
#include "policies/controller_manager/job/job_census.hpp"

namespace troupe::policies::controllers {

/// How a Job ends. From then on no pod is made and all are stopped; the Job is finished when the last one has ended.
struct job_outcome {
  bool success = false;
  std::string reason;
  std::string message;

  /// The condition that tells it while pods still end, and the one when all is over.
  [[nodiscard]] std::string_view interim_condition() const { return success ? "SuccessCriteriaMet" : "FailureTarget"; }
  [[nodiscard]] std::string_view final_condition() const { return success ? "Complete" : "Failed"; }
};

/// The outcome that the status tells already, or the one that the pods lead to. Empty while there is work to do; that
/// all work is done is decided when it is known which pods run on.
[[nodiscard]] std::optional<job_outcome> job_outcome_of(const job_census& census, api::time_point now);

/// When the Job fails by time alone.
[[nodiscard]] std::optional<api::time_point> job_deadline(const job_census& census, api::time_point start);

} // namespace troupe::policies::controllers
