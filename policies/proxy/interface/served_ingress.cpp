#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/api/editors/networking_v1.hpp"
#include "policies/api/services/nginx_annotations.hpp"
#include "policies/proxy/interface/routing_table.hpp"
#include "policies/text/strings.hpp"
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
      if (path.path_type() == "ImplementationSpecific") path_copy.set_path(http_routes::literal_prefix(path.path()));
    }
  }
}

constexpr std::string_view secret_annotations[] = {"auth-secret", "auth-tls-secret", "proxy-ssl-secret"};

std::string_view class_name_of(networkingv1::ingress ingress) {
  return ingress.spec().ingress_class_name().value_or(ingress.annotations()["kubernetes.io/ingress.class"]);
}

std::string_view nginx_annotation(networkingv1::ingress ingress, std::string_view name) {
  return text::trim(ingress.annotations()[std::string(nginx_prefix).append(name)]);
}

/// A reference to another namespace keeps its slash, so it matches no Secret.
std::string_view secret_named_by(networkingv1::ingress ingress, std::string_view annotation) {
  auto name = nginx_annotation(ingress, annotation);
  if (name.starts_with(std::string(ingress.ns()) + '/')) name.remove_prefix(ingress.ns().size() + 1);
  return name;
}

bool needs_secret_key(networkingv1::ingress ingress, std::string_view annotation, std::string_view key) {
  if (annotation == "auth-secret") return key == "auth" || nginx_annotation(ingress, "auth-secret-type") == "auth-map";
  if (annotation == "auth-tls-secret") return key == "ca.crt" || key == "ca.crl";
  return key == "ca.crt" || key == "tls.crt" || key == "tls.key";
}

api::json::object nginx_part(const api::object& ingress, const api::object_table& secrets) {
  api::json::object out;
  if (class_name_of(ingress) == nginx_class) out["defaults"] = true;
  for (const auto& [key, value] : api::string_map(ingress.annotations())) {
    if (!key.starts_with(nginx_prefix)) continue;
    const auto name = key.substr(nginx_prefix.size());
    api::ensure_object(out, {"annotations"})[name] = name.ends_with("snippet") ? "" : value;
    if (is_translatable_snippet(name) && value.size() <= snippet_bytes_max)
      api::ensure_object(out, {"snippets"})[name] = value;
  }
  if (out.empty()) return out;
  if (auto annotation = unenforced_access_annotation(ingress, enforcement::annotations); !annotation.empty())
    out["unenforcedAnnotation"] = annotation;
  if (auto annotation = unenforced_access_annotation(ingress, enforcement::annotations_and_snippets);
      !annotation.empty() && out.contains("snippets"))
    out["snippets"].as_object()["unenforcedAnnotation"] = annotation;
  for (const auto annotation : secret_annotations)
    if (const auto secret =
            secrets.find({std::string(ingress.ns()), std::string(secret_named_by(ingress, annotation))})) {
      auto& data = api::ensure_object(out, {"secrets", annotation});
      for (const auto& [key, value] : corev1::secret(*secret).data())
        if (needs_secret_key(ingress, annotation, key)) data[key] = value;
    }
  return out;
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
  if (const auto name = class_name_of(ingress); !name.empty()) return serves_class(name, classes.in_namespace(""));
  api::object_ptr chosen;
  // The newest, as admission chooses for new ingresses.
  auto created = [](networkingv1::ingress_class c) { return c.metadata().creation_timestamp(); };
  for (auto& each : classes)
    if (is_default(*each) && (!chosen || created(*each) > created(*chosen))) chosen = each;
  return chosen && networkingv1::ingress_class(*chosen).spec().controller() == controller_name;
}

std::vector<std::string_view> annotated_secrets(networkingv1::ingress ingress) {
  std::vector<std::string_view> out;
  for (const auto annotation : secret_annotations)
    if (const auto name = secret_named_by(ingress, annotation); !name.empty()) out.push_back(name);
  return out;
}

bool uses_secret(networkingv1::ingress ingress, std::string_view name) {
  return std::ranges::any_of(ingress.spec().tls(), [&](auto entry) { return entry.secret_name() == name; }) ||
         std::ranges::any_of(secret_annotations, [&](auto each) { return secret_named_by(ingress, each) == name; });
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
  if (auto nginx = nginx_part(ingress, secrets); !nginx.empty()) {
    // Earlier releases would serve a canary as a route of its own, without the restrictions of the main Ingress.
    if (const auto canary = nginx_annotation(ingress, "canary"); !canary.empty() && canary != "false")
      copy.set_spec({});
    if (const auto* spec = api::find(ingress.body(), {"spec"});
        spec != nullptr && !text::equal_json(*spec, out["spec"]))
      nginx["spec"] = *spec;
    out["nginx"] = std::move(nginx);
  }
  for (const auto entry : original.spec().tls())
    if (const auto secret = secrets.find({std::string(ingress.ns()), std::string(entry.secret_name())}))
      for (std::string_view key : {"tls.crt", "tls.key"}) // A Secret that has one of these keys is complete.
        api::ensure_object(out, {"secrets", secret->name()})[key] =
            secret->is_partial() ? std::string_view() : corev1::secret(*secret).data()[key];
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
