#pragma once
#include "actors/framework/controller/controller.hpp"
#include "policies/controller_manager/certificates/signing_request.hpp"

namespace troupe::actors::controller {

// The controllers that let a stock kubelet join.

/// `authority` is the cluster's CA as PEM.
[[nodiscard]] binding cluster_info(std::string authority);
[[nodiscard]] binding node_approval(controllers::certificate_maker maker, controllers::reserved_names reserved);
[[nodiscard]] binding pod_cidrs(const std::string& cluster_cidr);

} // namespace troupe::actors::controller
