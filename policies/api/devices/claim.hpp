#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/resource_v1.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Dynamic resource allocation: devices that drivers offer in ResourceSlices and pods get by ResourceClaims.
namespace troupe::policies::dra {

namespace json = api::json;

inline const api::group_resource claims_type{"resource.k8s.io", "resourceclaims"},
    templates_type{"resource.k8s.io", "resourceclaimtemplates"}, slices_type{"resource.k8s.io", "resourceslices"},
    classes_type{"resource.k8s.io", "deviceclasses"}, taint_rules_type{"resource.k8s.io", "devicetaintrules"};

/// On claims that the scheduler has allocated.
inline constexpr std::string_view finalizer = "resource.kubernetes.io/delete-protection";
inline constexpr std::size_t users_max = 256, results_max = 32;

/// An entry of a pod's `spec.resourceClaims`, or the claim for its extended resources. The views live as long as the
/// pod.
struct pod_claim {
  std::string_view name;          ///< by which containers refer to it
  std::string_view from_template; ///< empty: the pod names a claim
  std::string_view claim;         ///< empty: not made yet
  bool extended = false;          ///< The scheduler created the claim for extended resources. `name` is empty.
};
/// Without those of which the status says that no claim is needed.
[[nodiscard]] std::vector<pod_claim> claims_of(corev1::pod pod);
[[nodiscard]] bool has_claims(const api::object& pod) noexcept;

/// Fails if the entry needs a generated claim, and the pod does not own `claim`.
[[nodiscard]] error_or<> check_claim_owner(const api::object& pod, const pod_claim& entry, const api::object& claim);
[[nodiscard]] resourcev1::allocation_result allocation_of(const api::object& claim) noexcept;
[[nodiscard]] api::list_view<resourcev1::resource_claim_consumer_reference>
users_of(resourcev1::resource_claim claim) noexcept;
[[nodiscard]] bool is_reserved_for(resourcev1::resource_claim claim, std::string_view uid) noexcept;
/// The pod as an entry of `status.reservedFor`.
[[nodiscard]] json::object user_reference(const api::object& pod);

/// The requests of the claim that a container uses. An empty name stands for all of them.
[[nodiscard]] std::vector<std::string_view> requests_used_by(corev1::pod pod, corev1::container container,
                                                             const pod_claim& entry);

/// These return a binding condition that is not true yet and a failure condition that is true, or an empty string.
[[nodiscard]] std::string_view pending_binding_condition(resourcev1::resource_claim claim);
[[nodiscard]] std::string_view failed_binding_condition(resourcev1::resource_claim claim);

// Extended resources that a DRA driver provides through a ResourceClaim, which the scheduler creates.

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
