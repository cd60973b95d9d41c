#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

inline const api::group_resource api_services_type{"apiregistration.k8s.io", "apiservices"};

/// Keeps one APIService for each built-in group version and each version that a CRD serves. An APIService that has a
/// Service, or lacks the `automanaged` label, belongs to a user and is left alone.
[[nodiscard]] plan plan_local_api_services(const api::object_table& services, const api::object_table& definitions);

} // namespace troupe::policies::controllers
