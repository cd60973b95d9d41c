#pragma once
#include "policies/controller_manager/job/job_census.hpp"
#include "policies/framework/controller/plan.hpp"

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

/// What a turn leaves behind, as far as it is known before its steps run.
struct job_progress {
  std::int64_t active = 0;
  std::int64_t ready = 0;
  std::int64_t terminating = 0;
  std::optional<job_outcome> outcome;
  bool scaled = false; ///< pods were made or removed as the spec wants, so the Suspended condition is true to it
};

/// The next status, and what follows from it.
///
///   pod ends → its uid is noted in the status → its finalizer goes → the status counts it and forgets the uid
///
/// Each arrow is one write that may be the last one before a crash; whoever goes on finds in pods and status how far it
/// came, so each pod is counted exactly once. For successes of indexed Jobs the index does the service of the uid.
struct job_record {
  json::object status;
  /// Pods whose finalizers may go as soon as this status is stored.
  std::vector<api::object_ptr> released;
  std::vector<event> events;
};
[[nodiscard]] job_record record_job(const job_census& census, const job_progress& progress, api::time_point now);

} // namespace troupe::policies::controllers
