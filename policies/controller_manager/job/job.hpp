#pragma once
#include "policies/api/object_table.hpp"
#include "policies/controller_manager/job/job_scale.hpp"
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

/// Pods that no Job will count any more would keep their finalizer, and with it themselves, for ever. They have keys of
/// their own, in the form of no object's name.
[[nodiscard]] api::object_key stray_pod_key(const api::object& pod);
[[nodiscard]] bool is_stray_pod_key(const api::object_key& key) noexcept;

/// Whether the pod has the finalizer of a Job that is gone or finished, or of none.
[[nodiscard]] bool is_stray_pod(const job_view& view, const api::object& pod);
[[nodiscard]] plan plan_stray_pod(const job_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
