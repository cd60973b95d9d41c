#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/time.hpp"
#include <optional>

namespace troupe::policies::cluster {

/// What `kubectl get componentstatuses` shows, by the Leases of kube-system; none are given if the store does not
/// answer.
[[nodiscard]] std::vector<api::object_ptr> component_statuses(const std::optional<api::object_table>& leases,
                                                              api::time_point now);

} // namespace troupe::policies::cluster
