#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// Makes a ClusterTrustBundle with the cluster's CAs the only one of the signer kubernetes.io/kube-apiserver-serving.
[[nodiscard]] plan plan_serving_bundle(const api::object_table& bundles, std::string_view authority);

} // namespace troupe::policies::controllers
