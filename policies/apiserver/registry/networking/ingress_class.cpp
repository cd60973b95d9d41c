#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/fields/networking_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/networking/object_reference.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_ingress_class(json::object& body) {
  if (auto* spec = object_in(body, "spec"))
    if (auto* parameters = object_in(*spec, "parameters")) fill_absent(*parameters, "scope", "Cluster");
}

void check_ingress_class(report& out, const json::object& body) {
  constexpr std::size_t controller_max = 250;
  const auto spec = networkingv1::ingress_class_field(body).spec();
  if ((*spec.controller()).size() > controller_max) out.too_long(spec.controller(), controller_max);
  check_required_name(out, spec.controller(), is_domain_prefixed_path);
  const auto parameters = spec.parameters();
  if (!parameters) return;
  check_reference(out, parameters);
  check_one_of(out, parameters.scope(), {"Cluster", "Namespace"});
  if (parameters.scope() == "Namespace")
    check_required_name(out, parameters.ns(), is_dns_label, "`parameters.scope` is set to 'Namespace'");
  else if (parameters.scope() == "Cluster" && parameters.ns().is_set())
    out.forbidden(parameters.ns(), "`parameters.scope` is set to 'Cluster'");
}

void check_ingress_class_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, networkingv1::ingress_class_field(body).spec().controller(),
                  networkingv1::ingress_class_field(old).spec().controller());
}

json::value parameters(const row& r) {
  const auto reference = networkingv1::ingress_class(r.body).spec().parameters();
  if (!reference) return "<none>";
  const auto group = reference.api_group().value_or("");
  return json::value(fmt::format("{}{}{}/{}", reference.kind(), group.empty() ? "" : ".", group, reference.name()));
}

json::value ingress_class_name(const row& r) {
  std::string out(networkingv1::ingress_class(r.body).name());
  constexpr std::string_view key = "ingressclass.kubernetes.io/is-default-class";
  if (string_at(r.body, {"metadata", "annotations", key}) == "true") out += " (default)";
  return json::value(out);
}

constexpr column ingress_class_columns[] = {
    {"Name", "string", "name", 0, "Name of the object.", ingress_class_name},
    {"Controller", "string", "", 0, "Controller that implements the class.",
     cell([](networkingv1::ingress_class object) { return object.spec().controller(); })},
    {"Parameters", "string", "", 0, "Object with the controller's settings.", parameters},
    age_column,
};

} // namespace

kind ingress_class_kind() {
  return {.defaults = set_ingress_class,
          .valid = {.always = check_ingress_class, .update = check_ingress_class_update},
          .columns = table_columns<ingress_class_columns>};
}

} // namespace troupe::policies::kinds
