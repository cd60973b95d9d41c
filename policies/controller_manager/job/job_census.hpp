#pragma once
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/job/job_pod.hpp"
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::controllers {

/// Completion indexes of an indexed Job. There may be 10⁵ of them, so they are kept and written as ranges: "0,2-5,7".
class job_indexes {
public:
  struct range {
    std::int64_t first = 0;
    std::int64_t last = 0;
  };

  job_indexes() = default;
  explicit job_indexes(const std::set<std::int64_t>& indexes);
  /// What is no range is left out, and so is what is not below `completions`: a Job may have shrunk.
  [[nodiscard]] static job_indexes parse(std::string_view text, std::int64_t completions);

  void add(const job_indexes& others);
  [[nodiscard]] bool contains(std::int64_t index) const noexcept;
  [[nodiscard]] std::int64_t size() const noexcept;
  [[nodiscard]] bool empty() const noexcept { return ranges_.empty(); }
  /// How many indexes are in both.
  [[nodiscard]] std::int64_t common_with(const job_indexes& others) const noexcept;
  /// The first indexes below `completions` that are not in here, `count_max` at most.
  [[nodiscard]] std::vector<std::int64_t> missing(std::int64_t completions, std::size_t count_max) const;
  [[nodiscard]] std::string text() const;

private:
  void append(range next);
  std::vector<range> ranges_; ///< in order; between two of them at least one index is missing
};

inline const api::group_resource jobs_type{"batch", "jobs"};

/// What a Job's spec asks for.
struct job_terms {
  explicit job_terms(batchv1::job_spec spec);

  bool indexed = false;
  bool suspended = false;
  /// Pods that are going are replaced when they have ended, and count as failed only then.
  bool replaces_ended_only = false;
  std::int64_t parallelism = 1;
  std::optional<std::int64_t> completions; ///< without it the first success ends the Job
  std::int64_t backoff_limit = 6;
  std::optional<std::int64_t> backoff_limit_per_index;
  std::optional<std::int64_t> failed_indexes_max;
  std::optional<std::int64_t> active_seconds_max;
  batchv1::pod_failure_policy failure_policy;
  batchv1::success_policy success_policy;
};

/// Complete or Failed.
[[nodiscard]] bool is_finished_job(batchv1::job job) noexcept;
/// Whether `managedBy` leaves the Job to this controller.
[[nodiscard]] bool is_own_job(batchv1::job job) noexcept;

/// A Job and its pods, counted. A pod counts once: either its finalizer is there, or it is in the Job's status.
struct job_census {
  job_census(api::object_ptr of, std::vector<api::object_ptr> its_pods);

  api::object_ptr job;
  job_terms terms;
  std::vector<api::object_ptr> pods;    ///< of indexed Jobs in order of the index
  std::vector<api::object_ptr> active;
  std::int64_t ready = 0;               ///< of the active ones
  std::int64_t terminating = 0;         ///< deleted and not yet ended
  /// Uids of pods that the status knows as ended, but has not added to its numbers.
  std::set<std::string, std::less<>> noted_succeeded, noted_failed;
  std::int64_t succeeded = 0;           ///< pods; of indexed Jobs indexes
  std::int64_t failed = 0;              ///< without those that the failure policy ignores

  // Of indexed Jobs
  job_indexes noted_indexes;            ///< completed ones that the status has already
  job_indexes succeeded_indexes;
  std::optional<job_indexes> failed_indexes; ///< with a limit per index only
  /// Failed pods that keep their finalizer until their index has a new pod, which takes over their number of failures.
  std::map<std::int64_t, api::object_ptr> to_replace;

  [[nodiscard]] batchv1::job_status status() const noexcept { return job->status(); }
  [[nodiscard]] bool has_failed(corev1::pod pod) const noexcept;
  /// The index of the pod if the Job has such an index.
  [[nodiscard]] std::optional<std::int64_t> index_of(const api::object& pod) const noexcept;

private:
  void count_ended();
  void count_indexes();
  void choose_to_replace();
  [[nodiscard]] bool fails_index(const api::object& pod) const;
};

} // namespace troupe::policies::controllers
