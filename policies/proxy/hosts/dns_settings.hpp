#pragma once
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::traffic {

/// Copies the data of the ConfigMap kube-dns to the annotation of the Service kube-dns. Either object may be null.
/// Invalid data gets a Warning Event, and the previous settings stay in effect.
[[nodiscard]] controllers::plan plan_dns_settings(const api::object_ptr& config_map, const api::object_ptr& service,
                                                  std::string_view cluster_domain);

} // namespace troupe::policies::traffic
