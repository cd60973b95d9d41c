#pragma once
#include "policies/apiserver/strategy/service_allocator.hpp"

namespace troupe::policies::strategy {

/// Completes `ipFamilyPolicy` and `ipFamilies` in the spec of a Service that is not of type ExternalName, and removes
/// the secondary family when an update sets the policy to SingleStack. `old` is the previous spec, or null.
[[nodiscard]] api::field_errors set_ip_families(api::json::object& spec, const api::json::object* old,
                                                const service_network& network);

} // namespace troupe::policies::strategy
