#pragma once
#include "policies/apiserver/managed_fields/shape.hpp"
#include <string>

namespace troupe::policies::managed_fields {

/// What keeps a configuration from being applied to that type: unknown fields, values of other types, items without
/// keys or with the same ones. In Kubernetes' words; empty if it is well-formed.
[[nodiscard]] std::string complaints_about(const json::value& config, const shape& type);

} // namespace troupe::policies::managed_fields
