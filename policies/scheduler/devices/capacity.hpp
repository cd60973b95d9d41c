#pragma once
#include "policies/api/devices/claim.hpp"
#include <map>

namespace troupe::policies::dra {

/// Amounts of capacities or counters, by name.
using amounts = std::map<std::string, api::quantity, std::less<>>;

/// Removes the domain from the name of an attribute or capacity if it is the driver's, where it is optional.
[[nodiscard]] std::string_view short_name(std::string_view name, std::string_view driver);
/// The total capacities of a device, by short name.
[[nodiscard]] amounts capacity_of(resourcev1::device spec, std::string_view driver);
/// Returns a capacity that is requested both with and without the driver's domain, or an empty string.
[[nodiscard]] std::string_view ambiguous_capacity(api::resource_list requests, std::string_view driver);
/// What the requests consume of each capacity after its request policy is applied, by short name. Returns nothing if
/// the device cannot satisfy them even while it is unused.
[[nodiscard]] std::optional<amounts> consumed_capacity(api::resource_list requests, resourcev1::device spec,
                                                       std::string_view driver);

} // namespace troupe::policies::dra
