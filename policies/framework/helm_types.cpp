#include "policies/framework/helm_types.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::helm {

namespace {

constexpr std::string_view managed_by_label = "app.kubernetes.io/managed-by";

api::json::object spec_fields(bool of_chart) {
  api::json::object out;
  const auto add = [&](std::string_view names, std::string_view schema) {
    for (const auto name : text::split(names, ' '))
      out[name] = api::parse_or_empty(schema);
  };
  constexpr std::string_view any_object = R"({"type": "object", "x-kubernetes-preserve-unknown-fields": true})";
  add("values", any_object);
  add("valuesContent failurePolicy", R"({"type": "string"})");
  add("valuesSecrets", R"({"type": "array", "items": {"type": "object", "required": ["name"], "properties": {
    "name": {"type": "string"}, "keys": {"type": "array", "items": {"type": "string"}},
    "ignoreUpdates": {"type": "boolean"}}}})");
  if (!of_chart) return out;
  add("chart chartContent version repo repoCA targetNamespace helmVersion jobImage timeout driver",
      R"({"type": "string"})");
  add("createNamespace bootstrap takeOwnership authPassCredentials insecureSkipTLSVerify plainHTTP",
      R"({"type": "boolean"})");
  add("backOffLimit", R"({"type": "integer", "minimum": 0})");
  add("set podSecurityContext securityContext", any_object);
  add("authSecret dockerRegistrySecret repoCAConfigMap",
      R"({"type": "object", "properties": {"name": {"type": "string"}}})");
  return out;
}

api::json::object definition_of(const api::group_resource& type, std::string_view kind) {
  // Fields of later k3s releases are kept, and the controller reports them.
  auto version = api::parse_or_empty(R"({"name": "v1", "served": true, "storage": true, "subresources": {"status": {}},
    "schema": {"openAPIV3Schema": {"type": "object", "properties": {
      "spec": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
      "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}}})");
  api::set_at(version, {"schema", "openAPIV3Schema", "properties", "spec", "properties"},
              spec_fields(type == charts_type));
  if (type == charts_type)
    version["additionalPrinterColumns"] = api::parse_or_null(R"([
      {"name": "Chart", "type": "string", "jsonPath": ".spec.chart"},
      {"name": "Version", "type": "string", "jsonPath": ".spec.version"},
      {"name": "Status", "type": "string", "jsonPath": ".status.conditions[?(@.type=='Ready')].reason"},
      {"name": "Job", "type": "string", "jsonPath": ".status.jobName"}])");
  api::json::object out{{"apiVersion", "apiextensions.k8s.io/v1"}, {"kind", "CustomResourceDefinition"}};
  api::ensure_object(out, {"metadata"})["name"] = type.text();
  api::ensure_object(out, {"metadata", "labels"})[managed_by_label] = "troupe";
  out["spec"] = api::json::object{{"group", type.group},
                                  {"scope", "Namespaced"},
                                  {"names", api::json::object{{"kind", kind}, {"plural", type.resource}}},
                                  {"versions", api::json::array(1, version)}};
  return out;
}

} // namespace

std::vector<api::json::object> definitions() {
  const auto role = api::parse_or_empty(R"({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
    "metadata": {"name": "system:troupe:helm-controller"},
    "rules": [{"verbs": ["create"], "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["clusterrolebindings"]},
              {"verbs": ["bind"], "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["clusterroles"],
               "resourceNames": ["cluster-admin"]}]})");
  const auto binding = api::parse_or_empty(R"({"apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "ClusterRoleBinding", "metadata": {"name": "system:troupe:helm-controller"},
    "roleRef": {"kind": "ClusterRole", "name": "system:troupe:helm-controller"},
    "subjects": [{"kind": "User", "name": "system:kube-controller-manager"}]})");
  return {role, binding, definition_of(configs_type, "HelmChartConfig"), definition_of(charts_type, "HelmChart")};
}

bool is_own_definition(const api::object& definition) {
  return api::string_at(definition.labels(), {managed_by_label}) == "troupe";
}

bool is_spec_field(const api::group_resource& type, std::string_view name) {
  return spec_fields(type == charts_type).contains(name);
}

} // namespace troupe::policies::helm
