#include "policies/apiserver/authorization/default_roles.hpp"

namespace troupe::policies::authorization {

namespace {

namespace json = api::json;
using words = std::vector<std::string_view>;

json::value rule(const words& verbs, const words& groups, const words& resources, const words& names = {}) {
  auto list = [](const words& w) { return json::array(w.begin(), w.end()); };
  return json::object{{"verbs", list(verbs)},
                      {"apiGroups", list(groups)},
                      {"resources", list(resources)},
                      {"resourceNames", list(names)}};
}

const words read{"get", "list", "watch"};

json::array scheduler() {
  return {rule({"create", "patch", "update"}, {"", "events.k8s.io"}, {"events"}),
          rule({"create", "list", "watch"}, {"coordination.k8s.io"}, {"leases"}),
          rule({"get", "update"}, {"coordination.k8s.io"}, {"leases"}, {"kube-scheduler"}),
          rule(read, {""}, {"nodes", "namespaces", "replicationcontrollers", "services"}),
          rule({"get", "list", "watch", "delete"}, {""}, {"pods"}),
          rule({"create"}, {""}, {"bindings", "pods/binding"}),
          rule({"patch", "update"}, {""}, {"pods/status"}),
          rule(read, {"apps"}, {"replicasets", "statefulsets"}),
          rule(read, {"policy"}, {"poddisruptionbudgets"}),
          rule({"get", "list", "watch", "patch", "update"}, {""}, {"persistentvolumeclaims", "persistentvolumes"}),
          rule(read, {"storage.k8s.io"}, {"csinodes", "csidrivers", "csistoragecapacities", "storageclasses"}),
          rule(read, {"resource.k8s.io"}, {"deviceclasses", "devicetaintrules", "resourceslices"}),
          rule({"create", "delete"}, {"resource.k8s.io"}, {"resourceclaims"}),
          rule({"get", "list", "watch", "patch", "update"}, {"resource.k8s.io"},
               {"resourceclaims", "resourceclaims/status"}),
          rule({"patch", "update"}, {"resource.k8s.io"}, {"resourceclaims/binding"}),
          rule({"create"}, {"authentication.k8s.io"}, {"tokenreviews"}),
          rule({"create"}, {"authorization.k8s.io"}, {"subjectaccessreviews"})};
}

/// One user runs all controllers here, so its role is the sum of what Kubernetes grants to each of them. Namespace
/// deletion and garbage collection reach every resource type.
json::array controller_manager() {
  return {rule({"get", "list", "watch", "patch", "update", "delete", "deletecollection"}, {"*"}, {"*"}),
          rule({"create"}, {""},
               {"pods", "endpoints", "events", "serviceaccounts", "serviceaccounts/token", "configmaps", "secrets",
                "namespaces/finalize", "persistentvolumeclaims", "persistentvolumes", "pods/eviction"}),
          rule({"create"}, {"events.k8s.io"}, {"events"}),
          rule({"create"}, {"apps"}, {"replicasets", "controllerrevisions"}),
          rule({"create"}, {""}, {"services"}),
          rule({"create"}, {"gateway.networking.k8s.io"}, {"gatewayclasses"}),
          rule({"create"}, {"batch"}, {"jobs"}),
          rule({"create"}, {"discovery.k8s.io"}, {"endpointslices"}),
          rule({"create"}, {"coordination.k8s.io"}, {"leases"}),
          rule({"create"}, {"storage.k8s.io"}, {"volumeattachments"}),
          rule({"create"}, {"resource.k8s.io"}, {"resourceclaims"}),
          rule({"create"}, {"networking.k8s.io"}, {"ipaddresses", "ingressclasses", "networkpolicies"}),
          rule({"create"}, {"authentication.k8s.io"}, {"tokenreviews"}),
          rule({"create"}, {"authorization.k8s.io"}, {"subjectaccessreviews"}),
          rule({"sign"}, {"certificates.k8s.io"}, {"signers"},
               {"kubernetes.io/kube-apiserver-client", "kubernetes.io/kube-apiserver-client-kubelet",
                "kubernetes.io/kubelet-serving", "kubernetes.io/legacy-unknown"}),
          rule({"create"}, {"certificates.k8s.io"}, {"clustertrustbundles"}),
          rule({"attest"}, {"certificates.k8s.io"}, {"signers"}, {"kubernetes.io/kube-apiserver-serving"}),
          rule({"approve"}, {"certificates.k8s.io"}, {"signers"},
               {"kubernetes.io/kube-apiserver-client-kubelet", "kubernetes.io/kubelet-serving"}),
          rule({"create"}, {"flowcontrol.apiserver.k8s.io"}, {"flowschemas", "prioritylevelconfigurations"}),
          rule({"create"}, {"apiregistration.k8s.io"}, {"apiservices"}),
          // It fills aggregated roles, whatever they gather.
          rule({"escalate"}, {"rbac.authorization.k8s.io"}, {"clusterroles"})};
}

json::array cloud_controller() {
  return {rule({"create", "patch"}, {""}, {"events"}),
          rule({"create"}, {"coordination.k8s.io"}, {"leases"}),
          rule({"get", "update"}, {"coordination.k8s.io"}, {"leases"}, {"troupe-cloud-controller"}),
          rule({"get", "patch"}, {""}, {"services", "services/status", "nodes/status"}),
          rule({"get", "patch", "delete"}, {""}, {"nodes"})};
}

/// A cluster role for the user of the same name.
void add(role_index& to, std::string_view name, json::array rules) {
  json::object metadata{{"name", name}}, role{{"metadata", metadata}, {"rules", std::move(rules)}};
  json::array subjects;
  subjects.push_back(json::object{{"kind", "User"}, {"name", name}});
  json::object binding{{"metadata", metadata},
                       {"roleRef", json::object{{"kind", "ClusterRole"}, {"name", name}}},
                       {"subjects", std::move(subjects)}};
  to.put("clusterroles", *api::object::make(std::move(role)));
  to.put("clusterrolebindings", *api::object::make(std::move(binding)));
}

} // namespace

const role_index& component_roles() {
  static const role_index all = [] {
    role_index out;
    add(out, "system:kube-scheduler", scheduler());
    add(out, "system:kube-controller-manager", controller_manager());
    add(out, "system:cloud-controller", cloud_controller());
    return out;
  }();
  return all;
}

} // namespace troupe::policies::authorization
