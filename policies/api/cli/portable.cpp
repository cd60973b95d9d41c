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

bool is_from_user_manifest(view object) {
  static const auto bundled = split("ccm coredns local-storage rolebindings runtimes traefik aggregated-metrics-reader "
                                    "auth-delegator auth-reader metrics-apiservice metrics-server-deployment "
                                    "metrics-server-service resource-reader",
                                    ' ');
  const auto file = k3s_owner(object, "name");
  return k3s_owner(object, "gvk").starts_with("k3s.cattle.io/") && !file.empty() && !contains(bundled, file);
}

bool is_bundled_chart_name(std::string_view name) {
  return contains({"traefik", "traefik-crd", "gateway-api-crd"}, name);
}

/// Whether the object is part of a Helm release, or its record, and k3s has not installed that release.
bool is_from_user_release(view object) {
  const auto name = object["metadata.labels.owner"] == "helm"
                        ? object["metadata.labels.name"].text()
                        : object["metadata.annotations"].member("meta.helm.sh/release-name").text();
  return !name.empty() && !is_bundled_chart_name(name);
}

bool is_cluster_default(view object) {
  const auto kind = object["kind"].text(), name = object["metadata.name"].text();
  const auto labels = object["metadata.labels"];
  if (labels.member("kubernetes.io/bootstrapping") ||
      (labels.member("kube-aggregator.kubernetes.io/automanaged") && !object["spec.service"]) ||
      object["metadata.annotations"].member("apf.kubernetes.io/autoupdate-spec") == "true")
    return true;
  if (kind == "Namespace") return name == "default" || is_system_namespace(name);
  if (kind == "ServiceAccount") return name == "default" && !object["imagePullSecrets"];
  if (kind == "ConfigMap") return name == "kube-root-ca.crt";
  if (kind == "ClusterTrustBundle") return name.starts_with("kubernetes.io:kube-apiserver-serving:");
  if (kind == "PriorityClass") return name.starts_with("system-");
  return contains({"Service", "Endpoints", "EndpointSlice"}, kind) && name == "kubernetes" &&
         object["metadata.namespace"] == "default";
}

/// Returns an empty string unless the user has changed a default object in a way that affects pods.
std::string edited_default_reason(view object) {
  if (object["kind"] == "ServiceAccount" && object["automountServiceAccountToken"] == "false")
    return "every namespace gets its own; set automountServiceAccountToken to false in it again";
  if (object["kind"] != "Namespace") return {};
  words labels;
  for (const auto& [key, value] : object["metadata.labels"].members())
    if (key != "kubernetes.io/metadata.name") labels.push_back(key + "=" + value.text());
  if (labels.empty()) return {};
  return fmt::format("its labels are not imported; to keep them, run 'kubectl label namespace {} {}'",
                     object["metadata.name"], join(labels, " "));
}

bool is_part_of_distribution(view object) {
  const auto kind = object["kind"].text(), name = object["metadata.name"].text();
  if (kind == "HelmChart") return is_bundled_chart(object);
  if (kind == "CustomResourceDefinition" && (name.ends_with(".k3s.cattle.io") || name.ends_with(".helm.cattle.io")))
    return true;
  if (is_from_user_manifest(object) || is_from_user_release(object)) return false;
  if (k3s_owner(object, "gvk").starts_with("k3s.cattle.io/")) return true;
  // With servicelb-namespace, these are outside kube-system.
  if (kind == "DaemonSet") return object["metadata.labels"].member("svccontroller.k3s.cattle.io/svcname") != "";
  if (kind == "IngressClass" || kind.starts_with("ClusterRole"))
    if (is_from_bundled_release(object)) return true;
  if (kind == "Secret")
    return object["metadata.namespace"] == "kube-system" &&
           (name == "k3s-serving" || name.ends_with(".node-password.k3s") || object["metadata.labels.owner"] == "helm");
  return kind.starts_with("ClusterRole") &&
         (name.starts_with("system:") || name.starts_with("kubeadm:") || name.starts_with("k3s-") ||
          name == "kindnet" || name.starts_with("local-path-provisioner-"));
}

/// These objects in kube-system have no label or owner that identifies them.
bool is_from_control_plane(view object) {
  static const auto names =
      split("extension-apiserver-authentication kube-apiserver-legacy-service-account-token-tracking "
            "cluster-dns bootstrap-signer generic-garbage-collector horizontal-pod-autoscaler persistent-volume-binder "
            "pod-garbage-collector root-ca-cert-publisher token-cleaner legacy-service-account-token-cleaner svclb",
            ' ');
  const auto kind = object["kind"].text(), name = object["metadata.name"].text();
  if (object["metadata.labels"] || object["metadata.annotations"]) return false;
  return (kind == "ServiceAccount" && name.ends_with("-controller")) ||
         ((kind == "ServiceAccount" || kind == "ConfigMap") && contains(names, name));
}

/// Whether k3s or kubeadm writes this line. Lines that cannot change a DNS response are not compared in detail.
bool is_default_corefile_line(const std::string& line) {
  static const auto directives = split("} errors health lameduck ready kubernetes fallthrough ttl reload prometheus "
                                       "max_concurrent cache disable loop loadbalance",
                                       ' ');
  return line.empty() || contains(directives, cut(line, " ").first) ||
         line.starts_with("import /etc/coredns/custom/") ||
         contains({".:53", "pods insecure", "hosts /etc/coredns/NodeHosts", "forward . /etc/resolv.conf"}, line);
}

/// Returns an empty string unless the object is the ConfigMap of CoreDNS and may have changes of the user.
std::string coredns_skip_reason(view object) {
  if (object["kind"] != "ConfigMap" || object["metadata.name"] != "coredns") return {};
  for (const auto& each : split(object["data.Corefile"].text(), '\n'))
    if (const auto line = trim(each.substr(0, each.find_first_of("#{"))); !is_default_corefile_line(line))
      return fmt::format("its Corefile was edited, first at {}; to keep the changes, apply it with kubectl",
                         quote(line));
  return object["data.NodeHosts"] ? "if you added names to its NodeHosts, apply it with kubectl" : "";
}

/// `reference` names an image or a chart.
std::string component_of_add_on(const std::string& reference) {
  constexpr std::pair<std::string_view, std::string_view> add_ons[] = {
      {"network", "cilium calico/node tigera/operator tigera-operator flannel kube-router kube-ovn weave-kube antrea "
                  "antrea-agent-ubuntu"},
      {"proxy", "kube-proxy"},
      {"dns", "coredns mirrored-coredns-coredns"},
      {"load-balancer", "metallb metallb/speaker"}};
  auto path = "/" + reference;
  path = path.substr(0, path.find_first_of(":@", path.rfind('/')));
  for (const auto& [component, names] : add_ons)
    for (const auto& name : split(names, ' '))
      if (path.ends_with("/" + name)) return std::string(component);
  return {};
}

bool has_run_to_end(view object) {
  if (object["kind"] == "Pod") return object["status.phase"] == "Succeeded" || object["status.phase"] == "Failed";
  const auto conditions = object["status.conditions"];
  return object["kind"] == "Job" &&
         (conditions.item_with("type", "Complete") || conditions.item_with("type", "Failed"));
}

void add_changed_fields(words& out, const std::string& path, view wanted, view present, bool both_ways) {
  if (wanted.value().is_object()) {
    const auto prefix = path.empty() ? path : path + ".";
    // Controllers add labels and annotations.
    for (const auto& [name, value] : wanted.members())
      if (name != "kubectl.kubernetes.io/last-applied-configuration")
        add_changed_fields(out, prefix + name, value, present.member(name), both_ways && prefix + name != "metadata");
    for (const auto& [name, value] : present.members())
      if (both_ways && value && !wanted.member(name)) out.push_back(prefix + name);
  } else if (wanted.value().is_array() && wanted.size() == present.size()) {
    for (std::size_t i = 0; i < wanted.size(); ++i)
      add_changed_fields(out, fmt::format("{}[{}]", path, i), wanted.item(i), present.item(i), both_ways);
  } else if (wanted && wanted.text() != present.text()) {
    out.push_back(path);
  }
}

} // namespace

bool routine_skip::includes(std::string_view reason) {
  return contains({cluster_state, cluster_default, distribution, finished, recreated}, reason);
}

bool belongs_to_user(view object) {
  if (object["kind"] == "Secret") return skip_reason(object).empty();
  return is_from_user_manifest(object) || is_from_user_release(object) ||
         (object["kind"] == "ConfigMap" && object["metadata.name"] == "coredns-custom");
}

bool is_bundled_chart(view object) {
  const auto archive = cut(object["spec.chart"].text(), "%{KUBERNETES_API}%/static/charts/").second;
  return object["kind"] == "HelmChart" && (archive.starts_with("traefik") || archive.starts_with("gateway-api-crd"));
}

bool is_from_bundled_release(view object) {
  const auto annotations = object["metadata.annotations"];
  return is_bundled_chart_name(annotations.member("meta.helm.sh/release-name").text()) &&
         annotations.member("meta.helm.sh/release-namespace") == "kube-system";
}

bool custom_resource_belongs_to_user(view object) {
  return !object["metadata.ownerReferences"] && !is_from_bundled_release(object) && skip_reason(object).empty();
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

std::string skip_reason(view object) {
  const auto kind = object["kind"].text();
  if (object["metadata.deletionTimestamp"]) return "it is being deleted";
  if (is_cluster_default(object)) return or_else(edited_default_reason(object), routine_skip::cluster_default);
  if (is_part_of_distribution(object)) return or_else(coredns_skip_reason(object), routine_skip::distribution);
  if (has_run_to_end(object)) return routine_skip::finished;
  if (k3s_owner(object, "gvk").starts_with("helm.cattle.io/")) return routine_skip::recreated;
  if (kind == "Secret" &&
      (object["type"] == "kubernetes.io/service-account-token" || object["type"] == "bootstrap.kubernetes.io/token"))
    return "its token is valid only in the source cluster; create a new one if a client needs it";
  if (kind == "EndpointSlice" &&
      object["metadata.labels"].member("endpointslice.kubernetes.io/managed-by").text().ends_with("controller.k8s.io"))
    return routine_skip::recreated;
  if (const auto provisioner = object["metadata.annotations"].member("pv.kubernetes.io/provisioned-by");
      provisioner && kind == "PersistentVolume")
    return fmt::format("the data of volumes from {} is not copied", provisioner);
  const auto owner = object["metadata.ownerReferences"].item_with("controller", "true");
  // An operator cannot generate the same password, key or data again.
  const bool has_state =
      kind == "Secret" || kind == "ConfigMap" || (kind == "PersistentVolumeClaim" && owner["kind"] != "Pod");
  if (!owner || has_state) return {};
  if (contains({"v1", "apps/v1", "batch/v1"}, owner["apiVersion"].text()) && owner["kind"] != "Node")
    return routine_skip::recreated;
  return fmt::format("the controller of {} {} manages it", owner["kind"], owner["name"]);
}

std::string system_skip_reason(view object) {
  if (auto reason = or_else(skip_reason(object), coredns_skip_reason(object)); !reason.empty()) return reason;
  if (is_from_control_plane(object)) return routine_skip::distribution;
  return "it is in a system namespace; if it is yours, apply it with kubectl or use --from-namespace " +
         object["metadata.namespace"].text();
}

std::string replaced_component(view object) {
  auto out = object["kind"] == "HelmChart" ? component_of_add_on(object["spec.chart"].text()) : "";
  for (const auto container : object["spec.template.spec.containers"].items())
    if (out.empty()) out = component_of_add_on(container["image"].text());
  // In another namespace, CoreDNS usually serves the LAN.
  if (out == "dns" && object["spec.targetNamespace"].text(object["metadata.namespace"].text()) != "kube-system")
    return {};
  return out;
}

std::vector<std::string> changed_fields(view wanted, view present, bool has_defaults) {
  words out;
  add_changed_fields(out, "", portable(wanted.value()), portable(present.value()), has_defaults);
  return out;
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
  if (last) return rank + 2;
  // An operator must find its custom resources and their dependents complete when it starts.
  static const auto workloads =
      split("Pod ReplicationController ReplicaSet Deployment StatefulSet DaemonSet Job CronJob", ' ');
  return contains(workloads, kind) ? rank + 1 : rank;
}

} // namespace troupe::policies::kubectl
