#include "policies/api/cli/portable.hpp"
#include "policies/api/cli/text.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

namespace {

void erase_members(json::value& object, std::string_view path, const words& prefixes) {
  const auto members = view(object)[path].members();
  for (const auto& each : members)
    if (std::any_of(prefixes.begin(), prefixes.end(), [&](auto& prefix) { return each.first.starts_with(prefix); }))
      object_place(object, path).erase(each.first);
}

/// The volume with the token that admission has added, or its mounts.
void erase_token_volume(json::value& parent, std::string_view list) {
  json::array kept;
  for (const auto each : view(parent)[list].items())
    if (!each["name"].text().starts_with("kube-api-access-")) kept.push_back(each.value());
  if (kept.empty())
    erase(parent, list);
  else
    place(parent, list) = std::move(kept);
}

void free_pod(json::value& pod) {
  for (const auto* field :
       {"spec.nodeName", "spec.priority", "spec.preemptionPolicy", "spec.overhead", "spec.ephemeralContainers"})
    erase(pod, field);
  erase_token_volume(pod, "spec.volumes");
  for (const auto* kind : {"spec.containers", "spec.initContainers"})
    if (view(pod)[kind])
      for (auto& each : array_place(pod, kind))
        erase_token_volume(each, "volumeMounts");
}

bool was_provisioned(view claim) {
  return claim["metadata.annotations"].member("volume.kubernetes.io/storage-provisioner") ||
         claim["metadata.annotations"].member("volume.beta.kubernetes.io/storage-provisioner") ||
         claim["spec.volumeName"] == "pvc-" + claim["metadata.uid"].text();
}

std::string k3s_owner(view object, const std::string& field) {
  return object["metadata.annotations"].member("objectset.rio.cattle.io/owner-" + field).text();
}

} // namespace

bool is_from_user_manifest(view object) {
  static const auto bundled = split("ccm coredns local-storage rolebindings runtimes traefik aggregated-metrics-reader "
                                    "auth-delegator auth-reader metrics-apiservice metrics-server-deployment "
                                    "metrics-server-service resource-reader",
                                    ' ');
  const auto file = k3s_owner(object, "name");
  return k3s_owner(object, "gvk").starts_with("k3s.cattle.io/") && !file.empty() && !contains(bundled, file);
}

bool is_bundled_chart(view object) {
  return object["kind"] == "HelmChart" && has(object["spec.chart"].text(), "%{KUBERNETES_API}%/static/charts/traefik");
}

bool is_system_namespace(std::string_view name) {
  return contains({"kube-system", "kube-public", "kube-node-lease", "local-path-storage"}, name);
}

bool is_cluster_state(std::string_view resource) {
  const auto [plural, group] = cut(resource, ".");
  if (contains({"metrics.k8s.io", "events.k8s.io", "coordination.k8s.io", "k3s.cattle.io", "internal.apiserver.k8s.io"},
               group))
    return true;
  return (group.empty() || group == "apps" || group.ends_with(".k8s.io")) &&
         contains({"nodes", "events", "componentstatuses", "controllerrevisions", "csinodes", "csistoragecapacities",
                   "volumeattachments", "certificatesigningrequests", "podcertificaterequests", "ipaddresses",
                   "servicecidrs", "resourceslices", "storageversionmigrations"},
                  plural);
}

bool stays_behind(view object) {
  const auto kind = object["kind"].text(), name = object["metadata.name"].text();
  const auto labels = object["metadata.labels"], annotations = object["metadata.annotations"];
  if (object["metadata.deletionTimestamp"] || object["metadata.ownerReferences"].item_with("controller", "true"))
    return true;
  if (labels.member("kubernetes.io/bootstrapping") ||
      (labels.member("kube-aggregator.kubernetes.io/automanaged") && !object["spec.service"]) ||
      annotations.member("apf.kubernetes.io/autoupdate-spec") == "true" ||
      k3s_owner(object, "gvk").starts_with("helm.cattle.io/"))
    return true;
  if (kind == "HelmChart") return is_bundled_chart(object);
  if (k3s_owner(object, "gvk").starts_with("k3s.cattle.io/") && !is_from_user_manifest(object)) return true;
  if (kind == "Namespace") return name == "default" || is_system_namespace(name);
  if (kind == "ServiceAccount") return name == "default" && !object["imagePullSecrets"];
  if (kind == "ConfigMap") return name == "kube-root-ca.crt";
  if (kind == "ClusterTrustBundle") return name.starts_with("kubernetes.io:kube-apiserver-serving:");
  if (kind == "Secret") return object["type"] == "kubernetes.io/service-account-token";
  if (kind == "PriorityClass") return name.starts_with("system-");
  if (kind == "CustomResourceDefinition") return name.ends_with(".k3s.cattle.io") || name.ends_with(".helm.cattle.io");
  if (kind == "PersistentVolume") return static_cast<bool>(annotations.member("pv.kubernetes.io/provisioned-by"));
  if (kind == "Pod") return object["status.phase"] == "Succeeded" || object["status.phase"] == "Failed";
  if (kind == "Job")
    return object["status.conditions"].item_with("type", "Complete") ||
           object["status.conditions"].item_with("type", "Failed");
  if (kind == "EndpointSlice" &&
      labels.member("endpointslice.kubernetes.io/managed-by").text().ends_with("controller.k8s.io"))
    return true;
  if (kind.starts_with("ClusterRole"))
    return name.starts_with("system:") || name.starts_with("kubeadm:") || name.starts_with("k3s-") ||
           name == "kindnet" || name.starts_with("local-path-provisioner-");
  return contains({"Service", "Endpoints", "EndpointSlice"}, kind) && name == "kubernetes" &&
         object["metadata.namespace"] == "default";
}

json::value portable(json::value object) {
  const auto kind = view(object)["kind"].text();
  if (kind == "Pod") free_pod(object);
  if (kind == "PersistentVolumeClaim" && was_provisioned(object)) erase(object, "spec.volumeName");
  if (kind == "PersistentVolume") erase_members(object, "spec.claimRef", {"uid", "resourceVersion"});
  if (kind == "ServiceAccount") erase(object, "secrets");
  if (kind == "Service") erase(object, "spec.healthCheckNodePort");
  if (kind == "Service" && view(object)["spec.clusterIP"] != "None")
    erase_members(object, "spec", {"clusterIP", "ipFamilies"});
  if (kind == "Job" && !view(object)["spec.manualSelector"].truth()) {
    erase(object, "spec.selector");
    for (const auto* labels : {"metadata.labels", "spec.template.metadata.labels"})
      erase_members(object, labels, {"controller-uid", "batch.kubernetes.io/controller-uid"});
  }
  erase_members(object, "metadata",
                {"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "ownerReferences",
                 "finalizers", "selfLink", "deletion"});
  erase_members(object, "metadata.annotations",
                {"deployment.kubernetes.io/", "deprecated.daemonset.", "pv.kubernetes.io/", "volume.kubernetes.io/",
                 "volume.beta.kubernetes.io/storage-provisioner"});
  erase(object, "status");
  return object;
}

int creation_rank(std::string_view kind) {
  static const auto order =
      split("Namespace CustomResourceDefinition PriorityClass RuntimeClass StorageClass IngressClass LimitRange "
            "ServiceAccount ClusterRole Role ClusterRoleBinding RoleBinding ConfigMap Secret PersistentVolume "
            "PersistentVolumeClaim NetworkPolicy Service HelmChartConfig",
            ' ');
  const auto rank = static_cast<int>(std::find(order.begin(), order.end(), kind) - order.begin());
  // These would judge the others while what they need is not yet running.
  const bool last = kind.ends_with("WebhookConfiguration") || kind.ends_with("AdmissionPolicyBinding") ||
                    kind == "HelmChart" || kind == "APIService" || kind == "ResourceQuota";
  return last ? rank + 1 : rank;
}

} // namespace troupe::policies::kubectl
