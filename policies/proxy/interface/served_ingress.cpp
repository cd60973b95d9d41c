#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/proxy/ingress/access_annotations.hpp"
#include <algorithm>

namespace troupe::policies::ingress {

namespace {

/// Nodes of every release respond with 503 for a backend that names no Service.
void remove_backends(api::json::object& spec) {
  if (spec.contains("defaultBackend")) spec["defaultBackend"].emplace_object();
  if (!api::array_at(spec, {"rules"})) return;
  for (auto& rule : spec["rules"].get_array()) {
    if (!api::array_at(rule, {"http", "paths"})) continue;
    for (auto& entry : rule.at("http").at("paths").get_array()) {
      auto* path = entry.if_object();
      if (!path) continue;
      (*path)["backend"].emplace_object();
      if (api::string_at(*path, {"pathType"}) != "ImplementationSpecific") continue;
      // The other controller may read it as a regular expression, so everything that it could match is closed.
      const std::string text(api::string_at(*path, {"path"}));
      (*path)["path"] = text.substr(0, text.find_first_of("()[]{}.*+?|$\\"));
    }
  }
}

} // namespace

bool is_default(const api::object& ingress_class) {
  return api::string_at(ingress_class.annotations(), {default_mark}) == "true";
}

api::json::object own_class(bool as_default) {
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "IngressClass"}};
  api::ensure_object(out, {"metadata"})["name"] = "troupe";
  if (as_default) api::ensure_object(out, {"metadata", "annotations"})[default_mark] = "true";
  api::ensure_object(out, {"spec"})["controller"] = controller_name;
  return out;
}

bool is_served(const api::object& ingress, const api::object_table& classes) {
  auto name = api::string_at(ingress.spec(), {"ingressClassName"},
                             api::string_at(ingress.annotations(), {"kubernetes.io/ingress.class"}));
  api::object_ptr chosen;
  if (!name.empty()) {
    chosen = classes.find({"", std::string(name)});
  } else {
    // The newest, as admission chooses for new ingresses.
    auto made = [](const api::object_ptr& c) { return api::string_at(c->metadata(), {"creationTimestamp"}); };
    for (auto& each : classes)
      if (is_default(*each) && (!chosen || made(each) > made(chosen))) chosen = each;
  }
  return chosen && api::string_at(chosen->spec(), {"controller"}) == controller_name;
}

bool uses_secret(const api::object& ingress, std::string_view name) {
  auto* tls = api::array_at(ingress.spec(), {"tls"});
  return tls && std::ranges::any_of(*tls, [&](auto& entry) { return api::string_at(entry, {"secretName"}) == name; });
}

std::optional<api::json::object> served_copy(const api::object& ingress, const api::object_table& classes,
                                             const api::object_table& secrets) {
  if (!is_served(ingress, classes)) return std::nullopt;
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "Ingress"}};
  for (std::string_view member : {"name", "namespace", "uid", "creationTimestamp"})
    api::ensure_object(out, {"metadata"})[member] = api::string_at(ingress.metadata(), {member});
  out["spec"] = ingress.spec();
  if (auto annotation = unenforced_access_annotation(ingress); !annotation.empty()) {
    remove_backends(out["spec"].get_object());
    out["unenforcedAnnotation"] = annotation;
  }
  if (auto* tls = api::array_at(ingress.spec(), {"tls"}))
    for (auto& entry : *tls)
      if (auto secret = secrets.find({std::string(ingress.ns()), std::string(api::string_at(entry, {"secretName"}))});
          secret && !api::find(out, {"secrets", secret->name()}))
        for (std::string_view member : {"tls.crt", "tls.key"})
          api::ensure_object(out, {"secrets", secret->name()})[member] =
              api::string_at(secret->body(), {"data", member});
  return out;
}

} // namespace troupe::policies::ingress
