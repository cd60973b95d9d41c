#pragma once
#include <string_view>

/// Kubernetes gives many different failures one reason, such as Unschedulable or FailedCreate, and conditions have no
/// field for a more specific one. A component builds the message of such a failure from an entry of this catalog, so
/// that a diagnosis can recover the entry's ID whatever its text is.
namespace troupe::policies::causes {

struct cause {
  std::string_view id;
  const char* text;

  [[nodiscard]] bool is_in(std::string_view message) const noexcept {
    return message.find(text) != std::string_view::npos;
  }
};

// The scheduler
inline constexpr cause unbound_claim{"UnboundClaim", "pod has unbound immediate PersistentVolumeClaims"};
inline constexpr cause unusable_claim{"UnusableClaim", "persistentvolumeclaim"};
inline constexpr cause insufficient{"InsufficientResources", "Insufficient "};
inline constexpr cause too_many_pods{"TooManyPods", "Too many pods"};
inline constexpr cause host_port{"HostPort", "node(s) didn't have free ports for the requested pod ports"};
inline constexpr cause anti_affinity{"PodAntiAffinity", "node(s) didn't match pod anti-affinity rules"};
inline constexpr cause others_anti_affinity{"PodAntiAffinity",
                                            "node(s) didn't satisfy existing pods anti-affinity rules"};
inline constexpr cause pod_affinity{"PodAffinity", "node(s) didn't match pod affinity rules"};
inline constexpr cause topology_spread{"TopologySpread", "node(s) didn't match pod topology spread constraints"};
inline constexpr cause volume_affinity{"VolumeAffinity", "node(s) had volume node affinity conflict"};
inline constexpr cause no_volume{"NoVolume", "node(s) didn't find available persistent volumes to bind"};
inline constexpr cause node_affinity{"NodeAffinity", "node(s) didn't match Pod's node affinity/selector"};
inline constexpr cause cordoned_nodes{"CordonedNodes", "node(s) were unschedulable"};
inline constexpr cause node_features{"NodeFeatures", "node(s) didn't match Pod's required features"};
inline constexpr cause taint{"Taint", "node(s) had untolerated taint"};

// The API server
inline constexpr cause quota_exceeded{"QuotaExceeded", "exceeded quota"};
inline constexpr cause quota_needs_requests{"QuotaNeedsRequests", "must specify"};
inline constexpr cause store_full{"StoreFull", "cannot store more data"};
inline constexpr cause pod_security{"PodSecurity", "PodSecurity"};
inline constexpr cause webhook_call{"WebhookCall", "failed calling webhook"};
inline constexpr cause service_account{"ServiceAccount", "error looking up service account"};

// The kubelet
inline constexpr cause image_pull{"ImagePull", "Failed to pull image"};
inline constexpr cause root_user{"RunAsNonRoot", "container's runAsUser breaks non-root policy"};
inline constexpr cause root_image{"RunAsNonRoot", "container has runAsNonRoot"};
inline constexpr cause pod_certificate{"PodCertificate", "PodCertificateRequest"};
inline constexpr cause device_plugin{"DevicePlugin", "device plugin"};
inline constexpr cause liveness_kill{"Liveness", "failed liveness probe"};
inline constexpr cause startup_kill{"Startup", "failed startup probe"};
inline constexpr cause liveness_probe{"Liveness", "Liveness"};
inline constexpr cause startup_probe{"Startup", "Startup"};

// The autoscaler
inline constexpr cause missing_request{"MissingRequest", "missing request for"};

} // namespace troupe::policies::causes
