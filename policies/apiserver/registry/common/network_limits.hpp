#pragma once
#include "policies/apiserver/validation/report.hpp"

/// Limits on lists whose lengths multiply in the rules of every node. Kubernetes has no such limits.
namespace troupe::policies::validation {

/// These accept an update of a stored object that is above a limit, unless the update makes it larger.
void check_service_size(report& out, const json::object& body);
void check_network_policy_size(report& out, const json::object& body);

} // namespace troupe::policies::validation
