#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// Deletes a PodCertificateRequest 15 minutes after its creation. A kubelet that still waits creates a new one.
[[nodiscard]] plan plan_pod_request_cleanup(const api::object_table& requests, const api::object_key& key,
                                            api::time_point now);

} // namespace troupe::policies::controllers
