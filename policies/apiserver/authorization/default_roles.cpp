#include "policies/apiserver/authorization/default_roles.hpp"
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

} // namespace troupe::policies::authorization
