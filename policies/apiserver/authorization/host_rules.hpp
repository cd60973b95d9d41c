#pragma once
#include "policies/apiserver/authorization/attributes.hpp"

namespace troupe::policies::authorization {

/// Whether a host without a kubelet makes a request that it needs for DNS, the proxy or ingress. It may write Events,
/// and report its ports on the Lease with its name. A role could not express the latter.
[[nodiscard]] bool is_allowed_for_host(const attributes& request);

} // namespace troupe::policies::authorization
