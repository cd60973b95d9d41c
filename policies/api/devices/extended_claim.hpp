#pragma once
#include "policies/api/devices/claim.hpp"
#include <map>

/// Extended resources that a DRA driver provides through a ResourceClaim, which the scheduler creates.
namespace troupe::policies::dra {

/// Every DeviceClass provides the resource that has this prefix and the name of the class.
inline constexpr std::string_view class_resource_prefix = "deviceclass.resource.kubernetes.io/";

using classes_by_resource = std::map<std::string, std::string, std::less<>>;

struct extended_claim {
  api::object_ptr claim;
  json::array mappings; ///< For the pod's `status.extendedResourceClaimStatus.requestMappings`.
};

/// Builds the claim for a pod's requests of these resources. Init containers reuse the devices of later containers.
[[nodiscard]] extended_claim make_extended_claim(corev1::pod pod, const classes_by_resource& classes);
/// The name depends only on the pod, so that a retry cannot create a second claim.
[[nodiscard]] std::string extended_claim_name(corev1::pod pod);
[[nodiscard]] bool is_extended_claim(resourcev1::resource_claim claim);
/// Whether a bound pod gets the resource from its claim, and not from the node or a device plugin.
[[nodiscard]] bool is_provided_by_claim(corev1::pod pod, std::string_view resource);

} // namespace troupe::policies::dra
