#include "policies/api/views/networking_v1.hpp"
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
  auto controller = api::string_at(body, {"spec", "controller"});
  auto at = spec_at / "controller";
  if (controller.size() > controller_max) out.too_long(at, controller_max);
  check_required_name(out, at, controller, is_domain_prefixed_path);
  auto* parameters = api::object_at(body, {"spec", "parameters"});
  if (!parameters) return;
  auto parameters_at = spec_at / "parameters";
  check_reference(out, parameters_at, *parameters);
  auto where = api::string_at(*parameters, {"scope"});
  check_one_of(out, parameters_at / "scope", where, {"Cluster", "Namespace"});
  if (where == "Namespace") {
    check_required_name(out, parameters_at / "namespace", api::string_at(*parameters, {"namespace"}), is_dns_label,
                        "`parameters.scope` is set to 'Namespace'");
  } else if (where == "Cluster" && !absent(*parameters, "namespace")) {
    out.forbidden(parameters_at / "namespace", "`parameters.scope` is set to 'Cluster'");
  }
}

void check_ingress_class_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, spec_at / "controller", api::find(body, {"spec", "controller"}),
                  api::find(old, {"spec", "controller"}));
}

json::value parameters(const row& r) {
  auto* p = object_at(r.body, {"spec", "parameters"});
  if (!p) return "<none>";
  auto group = string_at(*p, {"apiGroup"});
  return json::value(
      fmt::format("{}{}{}/{}", string_at(*p, {"kind"}), group.empty() ? "" : ".", group, string_at(*p, {"name"})));
}

json::value ingress_class_name(const row& r) {
  std::string out(string_at(r.body, {"metadata", "name"}));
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
