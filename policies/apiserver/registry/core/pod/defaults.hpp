#pragma once
#include "policies/api/json.hpp"

namespace troupe::policies::defaulting {

/// The defaults of one PodSpec, as templates have them.
void set_pod_spec_defaults(api::json::object& spec);

} // namespace troupe::policies::defaulting
