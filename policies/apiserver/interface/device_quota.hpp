#pragma once
#include "policies/apiserver/interface/resource_quota.hpp"

namespace troupe::policies::admission {

/// Follows the name of a DeviceClass in the name of a quota.
inline constexpr std::string_view devices_suffix = ".deviceclass.resource.k8s.io/devices";

/// Returns a DeviceClass or a Pod, or null.
using object_finder = std::function<api::object_ptr(const api::group_resource&, const api::object_key&)>;

/// Extends the `usage_of` a ResourceClaim with the extended resources that its classes provide, so that one quota
/// covers both ways to request a device. Devices that the claim's pod is already charged for are not counted again.
void add_extended_usage(resource_amounts& usage, const api::json::object& claim, const object_finder& find,
                        api::time_point now, bool from_scheduler = false);

} // namespace troupe::policies::admission
