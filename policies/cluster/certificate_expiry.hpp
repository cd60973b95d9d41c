#pragma once
#include "policies/api/time.hpp"
#include "policies/framework/events/component_conditions.hpp"
#include <map>
#include <string>

namespace troupe::policies::cluster {

/// When each of a host's certificates expires, by name.
using certificate_expirations = std::map<std::string, api::time_point>;

/// Returns a problem if a certificate expires within 90 days. By then its renewal has been failing for a month.
[[nodiscard]] node::component_failure expiry_problem(const certificate_expirations& certificates, api::time_point now);

} // namespace troupe::policies::cluster
