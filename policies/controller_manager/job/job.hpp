#pragma once
#include "policies/api/object_table.hpp"
#include "policies/controller_manager/job/job_backoff.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct job_view {
  const api::object_table& jobs;
  const api::object_table& pods;
};

/// What the controller remembers of failures, by key of the Job.
using job_memory = std::map<api::object_key, job_failures>;

/// Makes and removes pods until enough have succeeded or too many failed; counts each of them once; removes the
/// finished Job when its time to live is over.
[[nodiscard]] plan plan_job(const job_view& view, const api::object_key& key, job_memory& memory, api::time_point now);

} // namespace troupe::policies::controllers
