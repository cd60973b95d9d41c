#include "policies/apiserver/authorization/default_roles.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include <algorithm>
#include <array>

// One object a line; what all of them have is added below. The assembler copies the file as it is.
asm(".pushsection .rodata\n"
    "troupe_default_objects:\n.incbin \"" TROUPE_DEFAULT_OBJECTS "\"\n"
    "troupe_default_objects_end:\n.byte 0\n.popsection\n");
extern "C" [[gnu::visibility("hidden")]] const char troupe_default_objects[];
extern "C" [[gnu::visibility("hidden")]] const char troupe_default_objects_end[];

namespace troupe::policies::authorization {

namespace {

namespace json = api::json;
constexpr std::string_view group = "rbac.authorization.k8s.io", last_binding = "cluster-admin";

/// The object as Kubernetes writes it, from what distinguishes it.
json::object complete(json::object object) {
  object["apiVersion"] = std::string(group) + "/v1";
  api::set_at(object, {"metadata", "labels", "kubernetes.io/bootstrapping"}, json::value("rbac-defaults"));
  api::set_at(object, {"metadata", "annotations", "rbac.authorization.kubernetes.io/autoupdate"}, json::value("true"));
  if (auto* role = object.if_contains("roleRef")) role->get_object()["apiGroup"] = group;
  if (auto* subjects = object.if_contains("subjects"))
    for (auto& subject : subjects->get_array())
      if (api::string_at(subject, {"kind"}) != "ServiceAccount") subject.get_object()["apiGroup"] = group;
  return object;
}

/// What kubeadm adds so that a kubelet can join with a bootstrap token, and the approval of its serving certificate.
json::array stock_kubelet_objects() {
  auto out = json::parse(R"([
    {"kind": "Role", "metadata": {"name": "troupe:cluster-info", "namespace": "kube-public"},
     "rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["configmaps"], "resourceNames": ["cluster-info"]}]},
    {"kind": "RoleBinding", "metadata": {"name": "troupe:cluster-info", "namespace": "kube-public"},
     "roleRef": {"kind": "Role", "name": "troupe:cluster-info"},
     "subjects": [{"kind": "User", "name": "system:anonymous"}]},
    {"kind": "ClusterRole", "metadata": {"name": "troupe:selfnodeserver"},
     "rules": [{"verbs": ["create"], "apiGroups": ["certificates.k8s.io"],
                "resources": ["certificatesigningrequests/selfnodeserver"]}]}])")
                 .as_array();
  const auto bind = [&](std::string_view name, std::string_view role, std::string_view kind, std::string_view subject) {
    out.push_back(json::object{{"kind", "ClusterRoleBinding"},
                               {"metadata", json::object{{"name", name}}},
                               {"roleRef", json::object{{"kind", "ClusterRole"}, {"name", role}}},
                               {"subjects", json::array(1, json::object{{"kind", kind}, {"name", subject}})}});
  };
  const std::string requests = "system:certificates.k8s.io:certificatesigningrequests:";
  constexpr std::string_view joining = "system:bootstrappers:kubeadm:default-node-token";
  bind("troupe:kubelet-bootstrap", "system:node-bootstrapper", "Group", joining);
  bind("troupe:node-autoapprove-bootstrap", requests + "nodeclient", "Group", joining);
  bind("troupe:node-autoapprove-certificate-rotation", requests + "selfnodeclient", "Group", "system:nodes");
  bind("troupe:node-autoapprove-serving", "troupe:selfnodeserver", "Group", "system:nodes");
  bind("troupe:kubelet-api-admin", "system:kubelet-api-admin", "User", "kube-apiserver-kubelet-client");
  return out;
}

/// Kubernetes has these only with the ClusterTrustBundle feature gate, so the generated table lacks them.
json::array trust_bundle_objects() {
  return json::parse(R"([
    {"kind": "ClusterRole", "metadata": {"name": "system:cluster-trust-bundle-discovery"},
     "rules": [{"verbs": ["get", "list", "watch"], "apiGroups": ["certificates.k8s.io"],
                "resources": ["clustertrustbundles"]}]},
    {"kind": "ClusterRoleBinding", "metadata": {"name": "system:cluster-trust-bundle-discovery"},
     "roleRef": {"kind": "ClusterRole", "name": "system:cluster-trust-bundle-discovery"},
     "subjects": [{"kind": "Group", "name": "system:serviceaccounts"}]}])")
      .as_array();
}

bool is_binding(const json::object& object) { return api::string_at(object, {"kind"}).ends_with("Binding"); }

} // namespace

std::vector<json::object> default_objects() {
  std::string_view text(troupe_default_objects,
                        static_cast<std::size_t>(troupe_default_objects_end - troupe_default_objects));
  std::vector<json::object> out;
  auto all = json::parse(text);
  for (auto& object : all.as_array()) out.push_back(complete(std::move(object.get_object())));
  for (auto& object : stock_kubelet_objects()) out.push_back(complete(std::move(object.get_object())));
  for (auto& object : trust_bundle_objects()) out.push_back(complete(std::move(object.get_object())));
  std::ranges::stable_sort(out, {}, [](auto& o) {
    return is_binding(o) ? 1 + (api::string_at(o, {"metadata", "name"}) == last_binding) : 0;
  });
  return out;
}

const role_index& initial_roles() {
  static const role_index all = [] {
    constexpr std::array<std::string_view, 4> names{"system:basic-user", "system:discovery",
                                                    "system:public-info-viewer",
                                                    "system:service-account-issuer-discovery"};
    role_index out;
    for (auto& object : default_objects())
      if (std::ranges::find(names, api::string_at(object, {"metadata", "name"})) != names.end()) {
        auto* resource = is_binding(object) ? "clusterrolebindings" : "clusterroles";
        out.put(resource, *api::object::make(std::move(object)));
      }
    return out;
  }();
  return all;
}

bool has_defaults(const role_index& roles) { return roles.has_binding({}, last_binding); }

namespace {

using action = repair::action;

constexpr std::string_view auto_update = "rbac.authorization.kubernetes.io/autoupdate";

/// Adds the expected labels or annotations that are not there; somebody's own values stay.
bool add_members(json::object& body, const json::object& expected, std::string_view map) {
  bool changed = false;
  for (auto& [key, value] : api::object_or_empty(expected, {"metadata", map}))
    if (!api::find(body, {"metadata", map, key})) {
      api::ensure_object(body, {"metadata", map})[key] = value;
      changed = true;
    }
  return changed;
}

/// Adds the expected items of a list that are not there.
bool add_items(json::object& body, const json::object& expected, std::string_view list) {
  auto* wanted = api::array_at(expected, {list});
  if (!wanted || wanted->empty()) return false;
  bool changed = false;
  auto& present = defaulting::ensure_array(body, list);
  for (auto& item : *wanted)
    if (std::ranges::none_of(present, [&](auto& p) { return api::semantically_equal(p, item); })) {
      present.push_back(item);
      changed = true;
    }
  return changed;
}

bool add_rules(json::object& body, const json::object& expected) {
  auto missing = missing_rules(read_rules(body), read_rules(expected));
  if (missing.empty()) return false;
  auto& rules = defaulting::ensure_array(body, "rules");
  auto list = [](const std::vector<std::string>& items) { return json::array(items.begin(), items.end()); };
  for (auto& rule : missing) {
    json::object next{{"verbs", list(rule.verbs)}};
    if (!rule.api_groups.empty()) next["apiGroups"] = list(rule.api_groups);
    if (!rule.resources.empty()) next["resources"] = list(rule.resources);
    if (!rule.resource_names.empty()) next["resourceNames"] = list(rule.resource_names);
    if (!rule.non_resource_urls.empty()) next["nonResourceURLs"] = list(rule.non_resource_urls);
    rules.push_back(std::move(next));
  }
  return true;
}

bool settle_aggregation(json::object& body, const json::object& expected) {
  auto* wanted = api::object_at(expected, {"aggregationRule"});
  if (wanted) return add_items(api::ensure_object(body, {"aggregationRule"}), *wanted, "clusterRoleSelectors");
  // Its rules would be overwritten with what it gathers.
  auto* has = body.if_contains("aggregationRule");
  return has && !has->is_null() && body.erase("aggregationRule") > 0;
}

} // namespace

repair reconcile(const json::object& expected, const api::object* present) {
  if (!present) return {action::create, expected};
  if (api::string_at(present->annotations(), {auto_update}) == "false") return {};
  auto* role = expected.if_contains("roleRef");
  auto* bound = present->body().if_contains("roleRef");
  if (role && (!bound || !api::semantically_equal(*role, *bound))) return {action::remove, {}};
  json::object body = present->body();
  bool changed = add_members(body, expected, "annotations");
  changed |= add_members(body, expected, "labels");
  changed |= role ? add_items(body, expected, "subjects") : add_rules(body, expected);
  if (!role) changed |= settle_aggregation(body, expected);
  return changed ? repair{action::update, std::move(body)} : repair{};
}

namespace {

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
