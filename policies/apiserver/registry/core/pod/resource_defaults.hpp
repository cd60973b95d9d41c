#pragma once
#include "policies/api/json.hpp"
#include "policies/api/quantity.hpp"
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace troupe::policies::defaulting {

/// Amounts by the name of the resource.
using amounts = std::map<std::string, api::quantity, std::less<>>;

/// The amounts of a resource list; entries that are no quantities are left out.
[[nodiscard]] amounts read_amounts(const api::json::object* list);
/// What the containers of a pod take together at its peak: containers and sidecars at once, or the largest init
/// container. `list` is "requests" or "limits".
[[nodiscard]] amounts container_amounts(const api::json::object& spec, std::string_view list);

/// Whether a pod as a whole can have amounts of the resource: cpu, memory and huge pages.
[[nodiscard]] bool fits_pod_level(std::string_view resource) noexcept;
/// Completes `resources` of a pod that has some: requests follow from its containers, or from its limits. It must run
/// after mutating admission, which can add containers.
void set_pod_resources(api::json::object& spec);

} // namespace troupe::policies::defaulting
