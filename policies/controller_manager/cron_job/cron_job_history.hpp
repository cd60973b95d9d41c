#pragma once
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// What the Jobs of a CronJob tell.
struct cron_job_history {
  json::object status;                   ///< with active Jobs, the last start and the last success
  std::vector<api::object_ptr> active;   ///< Jobs in the status
  std::vector<api::object_ptr> surplus;  ///< finished ones beyond the limits, the oldest first
  std::vector<event> events;
};
[[nodiscard]] cron_job_history history_of(const api::object_ptr& cron_job, const std::vector<api::object_ptr>& jobs);

/// A start has one name, so that no crash makes it two Jobs.
[[nodiscard]] std::string scheduled_job_name(const api::object& cron_job, std::chrono::sys_seconds start);

} // namespace troupe::policies::controllers
