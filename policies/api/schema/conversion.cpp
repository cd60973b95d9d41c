#include "policies/api/schema/conversion.hpp"

namespace troupe::policies::schema {

namespace {

// Both versions have the same fields. Bundles are stored as v1beta1, which older releases can read.
json::object trust_bundle_to_v1beta1(json::object served) {
  served["apiVersion"] = "certificates.k8s.io/v1beta1";
  return served;
}

json::object trust_bundle_from_v1beta1(json::object stored) {
  stored["apiVersion"] = "certificates.k8s.io/v1";
  return stored;
}

} // namespace

const conversion* find_conversion(const api::group_version_kind& served) noexcept {
  static constexpr conversion event{event_to_core, event_from_core};
  static constexpr conversion autoscaler{autoscaler_to_v2, autoscaler_from_v2};
  static constexpr conversion trust_bundle{trust_bundle_to_v1beta1, trust_bundle_from_v1beta1};
  if (served.group == "certificates.k8s.io" && served.version == "v1" && served.kind == "ClusterTrustBundle")
    return &trust_bundle;
  if (served.group == "events.k8s.io" && served.kind == "Event") return &event;
  if (served.group == "autoscaling" && served.version == "v1" && served.kind == "HorizontalPodAutoscaler")
    return &autoscaler;
  return nullptr;
}

} // namespace troupe::policies::schema
