#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/text/cron.hpp"
#include <absl/time/time.h>

namespace troupe::policies::controllers {

/// Where a schedule stands.
struct cron_starts {
  std::optional<std::chrono::sys_seconds> due;  ///< the last start up to now; older ones are not made up for
  std::optional<std::chrono::sys_seconds> next; ///< the first one after now
  bool many_missed = false;                     ///< over 100: perhaps a clock was wrong
};

/// `since`: the last start that was made, or the beginning of the schedule.
[[nodiscard]] cron_starts starts_since(const troupe::text::cron_expression& schedule, absl::TimeZone zone,
                                       std::chrono::sys_seconds since, std::chrono::sys_seconds now);

inline const api::group_resource cron_jobs_type{"batch", "cronjobs"};
/// When a Job was to start, on the clocks of its CronJob's zone.
inline constexpr std::string_view scheduled_time_key = "batch.kubernetes.io/cronjob-scheduled-timestamp";

struct cron_job_view {
  const api::object_table& cron_jobs;
  const api::object_table& jobs;
  /// Looks up a zone in the time zone database.
  std::function<std::optional<absl::TimeZone>(const std::string& name)> zone;
  std::string_view default_zone = "UTC"; ///< For CronJobs without `timeZone`
};

/// Starts a Job when its time has come, as far as the concurrency policy permits, and removes old finished ones.
[[nodiscard]] plan plan_cron_job(const cron_job_view& view, const api::object_key& key, api::time_point now);

/// What the Jobs of a CronJob tell.
struct cron_job_history {
  json::object status;                   ///< with active Jobs, the last start and the last success
  std::vector<api::object_ptr> active;   ///< Jobs in the status
  std::vector<api::object_ptr> surplus;  ///< finished ones beyond the limits, the oldest first
  std::vector<event> events;
};
[[nodiscard]] cron_job_history history_of(const api::object_ptr& cron_job, const std::vector<api::object_ptr>& jobs);

} // namespace troupe::policies::controllers
