#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/api/editors/networking_v1.hpp"
#include "policies/proxy/ingress/access_annotations.hpp"
#include <algorithm>

namespace troupe::policies::ingress {

namespace {

/// Nodes of every release respond with 503 for a backend that names no Service.
void remove_backends(networkingv1::ingress_spec original, networkingv1::ingress_spec_editor copy) {
  if (original.default_backend()) copy.set_default_backend({});
  if (!original.rules().empty()) copy.set_rules({});
  for (const auto rule : original.rules()) {
    const auto rule_copy = copy.add_to_rules();
    rule_copy.document() = rule.document();
    if (rule.http()) rule_copy.http().set_paths({});
    for (const auto path : rule.http().paths()) {
      const auto path_copy = rule_copy.http().add_to_paths();
      path_copy.document() = path.document();
      path_copy.set_backend({});
      // The other controller may read it as a regular expression, so everything that it could match is closed.
      if (path.path_type() == "ImplementationSpecific")
        path_copy.set_path(path.path().substr(0, path.path().find_first_of("()[]{}.*+?|$\\")));
    }
  }
}

} // namespace

bool is_default(networkingv1::ingress_class ingress_class) {
  return ingress_class.annotations()[default_mark] == "true";
}

api::json::object own_class(bool as_default) {
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "IngressClass"}};
  const networkingv1::ingress_class_editor edit(out);
  edit.metadata().set_name("troupe");
  if (as_default) edit.metadata().set_in_annotations(default_mark, "true");
  edit.spec().set_controller(controller_name);
  return out;
}

bool is_served(networkingv1::ingress ingress, const api::object_table& classes) {
  const auto name = ingress.spec().ingress_class_name().value_or(ingress.annotations()["kubernetes.io/ingress.class"]);
  api::object_ptr chosen;
  if (!name.empty()) {
    chosen = classes.find({"", std::string(name)});
  } else {
    // The newest, as admission chooses for new ingresses.
    auto created = [](networkingv1::ingress_class c) { return c.metadata().creation_timestamp(); };
    for (auto& each : classes)
      if (is_default(*each) && (!chosen || created(*each) > created(*chosen))) chosen = each;
  }
  return chosen && networkingv1::ingress_class(*chosen).spec().controller() == controller_name;
}

bool uses_secret(networkingv1::ingress ingress, std::string_view name) {
  return std::ranges::any_of(ingress.spec().tls(), [&](auto entry) { return entry.secret_name() == name; });
}

std::optional<api::json::object> served_copy(const api::object& ingress, const api::object_table& classes,
                                             const api::object_table& secrets) {
  if (!is_served(ingress, classes)) return std::nullopt;
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "Ingress"}};
  const networkingv1::ingress original = ingress;
  const networkingv1::ingress_editor copy(out);
  copy.metadata().set_name(ingress.name()).set_namespace(ingress.ns()).set_uid(ingress.uid());
  if (const auto created = original.metadata().creation_timestamp()) copy.metadata().set_creation_timestamp(*created);
  copy.set_spec(original.spec());
  if (auto annotation = unenforced_access_annotation(ingress); !annotation.empty()) {
    remove_backends(original.spec(), copy.spec());
    out["unenforcedAnnotation"] = annotation;
  }
  for (const auto entry : original.spec().tls())
    if (const auto secret = secrets.find({std::string(ingress.ns()), std::string(entry.secret_name())}))
      for (std::string_view key : {"tls.crt", "tls.key"})
        api::ensure_object(out, {"secrets", secret->name()})[key] = corev1::secret(*secret).data()[key];
  return out;
}

std::optional<api::json::object> ports_of(const api::object& served) {
  const auto* listeners = api::array_at(served.body(), {"listeners"});
  if (listeners == nullptr) return std::nullopt;
  api::json::array ports;
  for (const auto& listener : *listeners)
    ports.push_back(api::json::object{{"proxyPort", api::int_at(listener, {"proxyPort"})},
                                      {"protocol", api::string_at(listener, {"protocol"})}});
  return api::json::object{{"metadata", api::json::object{{"namespace", served.ns()}, {"name", served.name()}}},
                           {"listeners", std::move(ports)}};
}

} // namespace troupe::policies::ingress
