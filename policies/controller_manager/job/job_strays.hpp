#pragma once
#include "policies/controller_manager/job/job.hpp"

namespace troupe::policies::controllers {

/// Pods that no Job will count any more would keep their finalizer, and with it themselves, for ever. They have keys of
/// their own, in the form of no object's name.
[[nodiscard]] api::object_key stray_pod_key(const api::object& pod);
[[nodiscard]] bool is_stray_pod_key(const api::object_key& key) noexcept;

/// Whether the pod has the finalizer of a Job that is gone or finished, or of none.
[[nodiscard]] bool is_stray_pod(const job_view& view, const api::object& pod);
[[nodiscard]] plan plan_stray_pod(const job_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
