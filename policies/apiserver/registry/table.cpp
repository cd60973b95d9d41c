#include "policies/apiserver/registry/kind.hpp"
#include <algorithm>
#include <iterator>

// Declares and calls the function that a kind's file defines, so that a kind needs no header.
#define TROUPE_KIND(function)                                                                                          \
  [] {                                                                                                                 \
    extern kind function();                                                                                            \
    return function();                                                                                                 \
  }()

namespace troupe::policies::kinds {

// Sorted by group, then by name. In an anonymous namespace, the macro would declare the functions in that namespace.
static const entry table[] = {
    {"", "ComponentStatus", TROUPE_KIND(component_status_kind)},
    {"", "ConfigMap", TROUPE_KIND(config_map_kind)},
    {"", "Endpoints", TROUPE_KIND(endpoints_kind)},
    {"", "Event", TROUPE_KIND(event_kind)},
    {"", "LimitRange", TROUPE_KIND(limit_range_kind)},
    {"", "Namespace", TROUPE_KIND(namespace_kind)},
    {"", "Node", TROUPE_KIND(node_kind)},
    {"", "PersistentVolume", TROUPE_KIND(persistent_volume_kind)},
    {"", "PersistentVolumeClaim", TROUPE_KIND(persistent_volume_claim_kind)},
    {"", "Pod", TROUPE_KIND(pod_kind)},
    {"", "PodTemplate", TROUPE_KIND(pod_template_kind)},
    {"", "ReplicationController", TROUPE_KIND(replication_controller_kind)},
    {"", "ResourceQuota", TROUPE_KIND(resource_quota_kind)},
    {"", "Secret", TROUPE_KIND(secret_kind)},
    {"", "Service", TROUPE_KIND(service_kind)},
    {"", "ServiceAccount", TROUPE_KIND(service_account_kind)},
    {"", "Status", TROUPE_KIND(status_kind)},
    {"admissionregistration.k8s.io", "MutatingAdmissionPolicy", TROUPE_KIND(mutating_policy_kind)},
    {"admissionregistration.k8s.io", "MutatingAdmissionPolicyBinding", TROUPE_KIND(admission_policy_binding_kind)},
    {"admissionregistration.k8s.io", "MutatingWebhookConfiguration", TROUPE_KIND(webhook_configuration_kind)},
    {"admissionregistration.k8s.io", "ValidatingAdmissionPolicy", TROUPE_KIND(validating_policy_kind)},
    {"admissionregistration.k8s.io", "ValidatingAdmissionPolicyBinding", TROUPE_KIND(admission_policy_binding_kind)},
    {"admissionregistration.k8s.io", "ValidatingWebhookConfiguration", TROUPE_KIND(webhook_configuration_kind)},
    {"apiextensions.k8s.io", "CustomResourceDefinition", TROUPE_KIND(custom_resource_definition_kind)},
    {"apiregistration.k8s.io", "APIService", TROUPE_KIND(api_service_kind)},
    {"apps", "ControllerRevision", TROUPE_KIND(controller_revision_kind)},
    {"apps", "DaemonSet", TROUPE_KIND(daemon_set_kind)},
    {"apps", "Deployment", TROUPE_KIND(deployment_kind)},
    {"apps", "ReplicaSet", TROUPE_KIND(replica_set_kind)},
    {"apps", "StatefulSet", TROUPE_KIND(stateful_set_kind)},
    {"authentication.k8s.io", "TokenRequest", TROUPE_KIND(token_request_kind)},
    {"autoscaling", "HorizontalPodAutoscaler", TROUPE_KIND(horizontal_pod_autoscaler_kind)},
    {"autoscaling", "Scale", TROUPE_KIND(scale_kind)},
    {"batch", "CronJob", TROUPE_KIND(cron_job_kind)},
    {"batch", "Job", TROUPE_KIND(job_kind)},
    {"certificates.k8s.io", "CertificateSigningRequest", TROUPE_KIND(certificate_signing_request_kind)},
    {"certificates.k8s.io", "ClusterTrustBundle", TROUPE_KIND(cluster_trust_bundle_kind)},
    {"certificates.k8s.io", "PodCertificateRequest", TROUPE_KIND(pod_certificate_request_kind)},
    {"coordination.k8s.io", "Lease", TROUPE_KIND(lease_kind)},
    {"discovery.k8s.io", "EndpointSlice", TROUPE_KIND(endpoint_slice_kind)},
    {"events.k8s.io", "Event", TROUPE_KIND(events_v1_event_kind)},
    {"flowcontrol.apiserver.k8s.io", "FlowSchema", TROUPE_KIND(flow_schema_kind)},
    {"flowcontrol.apiserver.k8s.io", "PriorityLevelConfiguration", TROUPE_KIND(priority_level_configuration_kind)},
    {"metrics.k8s.io", "NodeMetrics", TROUPE_KIND(node_metrics_kind)},
    {"metrics.k8s.io", "PodMetrics", TROUPE_KIND(pod_metrics_kind)},
    {"networking.k8s.io", "IPAddress", TROUPE_KIND(ip_address_kind)},
    {"networking.k8s.io", "Ingress", TROUPE_KIND(ingress_kind)},
    {"networking.k8s.io", "IngressClass", TROUPE_KIND(ingress_class_kind)},
    {"networking.k8s.io", "NetworkPolicy", TROUPE_KIND(network_policy_kind)},
    {"networking.k8s.io", "ServiceCIDR", TROUPE_KIND(service_cidr_kind)},
    {"node.k8s.io", "RuntimeClass", TROUPE_KIND(runtime_class_kind)},
    {"policy", "PodDisruptionBudget", TROUPE_KIND(pod_disruption_budget_kind)},
    {"rbac.authorization.k8s.io", "ClusterRole", TROUPE_KIND(cluster_role_kind)},
    {"rbac.authorization.k8s.io", "ClusterRoleBinding", TROUPE_KIND(cluster_role_binding_kind)},
    {"rbac.authorization.k8s.io", "Role", TROUPE_KIND(role_kind)},
    {"rbac.authorization.k8s.io", "RoleBinding", TROUPE_KIND(role_binding_kind)},
    {"resource.k8s.io", "DeviceClass", TROUPE_KIND(device_class_kind)},
    {"resource.k8s.io", "DeviceTaintRule", TROUPE_KIND(device_taint_rule_kind)},
    {"resource.k8s.io", "ResourceClaim", TROUPE_KIND(resource_claim_kind)},
    {"resource.k8s.io", "ResourceClaimTemplate", TROUPE_KIND(resource_claim_template_kind)},
    {"resource.k8s.io", "ResourceSlice", TROUPE_KIND(resource_slice_kind)},
    {"scheduling.k8s.io", "PriorityClass", TROUPE_KIND(priority_class_kind)},
    {"storage.k8s.io", "CSIDriver", TROUPE_KIND(csi_driver_kind)},
    {"storage.k8s.io", "CSINode", TROUPE_KIND(csi_node_kind)},
    {"storage.k8s.io", "CSIStorageCapacity", TROUPE_KIND(csi_storage_capacity_kind)},
    {"storage.k8s.io", "StorageClass", TROUPE_KIND(storage_class_kind)},
    {"storage.k8s.io", "VolumeAttachment", TROUPE_KIND(volume_attachment_kind)},
    {"storage.k8s.io", "VolumeAttributesClass", TROUPE_KIND(volume_attributes_class_kind)},
    {"storagemigration.k8s.io", "StorageVersionMigration", TROUPE_KIND(storage_version_migration_kind)},
};

std::span<const entry> all() noexcept { return table; }

const kind& of(const api::group_version_kind& type) noexcept {
  static const kind plain;
  auto before = [](const entry& a, const std::pair<std::string_view, std::string_view>& b) {
    return std::pair(a.group, a.name) < b;
  };
  const std::pair<std::string_view, std::string_view> wanted(type.group, type.kind);
  auto* found = std::lower_bound(std::begin(table), std::end(table), wanted, before);
  return found != std::end(table) && std::pair(found->group, found->name) == wanted ? found->rules : plain;
}

} // namespace troupe::policies::kinds
