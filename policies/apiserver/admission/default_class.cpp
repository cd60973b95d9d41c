#include "policies/api/quantity.hpp"
#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/admission/plugins.hpp"

namespace troupe::policies::admission {

namespace {

/// The class marked as default: the newest, then the first by name.
api::object_ptr default_of(const std::vector<api::object_ptr>& classes, std::string_view mark) {
  api::object_ptr best;
  for (auto& candidate : classes) {
    if (api::string_at(candidate->annotations(), {mark}) != "true") continue;
    if (best) {
      // RFC 3339 times in UTC with equal precision sort as text.
      auto now = api::string_at(candidate->metadata(), {"creationTimestamp"}),
           before = api::string_at(best->metadata(), {"creationTimestamp"});
      if (now < before || (now == before && candidate->name() > best->name())) continue;
    }
    best = candidate;
  }
  return best;
}

/// The warnings depend on the class: they would be wrong for an Ingress that ingress-nginx serves.
void warn_about_annotations(const request& req, const lookup& view) {
  const networkingv1::ingress object = *req.object;
  const auto classes = view.list(types::ingress_classes);
  auto name = object.spec().ingress_class_name().value_or(object.annotations()["kubernetes.io/ingress.class"]);
  const auto fallback = default_of(classes, "ingressclass.kubernetes.io/is-default-class");
  if (name.empty() && fallback) name = fallback->name();
  if (!ingress::serves_class(name, classes)) return;
  const auto whole = api::object::make(*req.object);
  const auto unenforced = ingress::unenforced_access_annotation(*whole, ingress::enforcement::annotations_and_snippets);
  if (!unenforced.empty())
    req.notes->warnings.push_back("requests get the status 503, because the annotation " + std::string(unenforced) +
                                  " may restrict access and Troupe's ingress proxy does not enforce it");
  for (const auto& [key, value] : object.annotations()) {
    if (!key.starts_with(ingress::nginx_prefix) || key == unenforced) continue;
    if (auto warning = ingress::annotation_warning(key.substr(ingress::nginx_prefix.size()), value); !warning.empty())
      req.notes->warnings.push_back(std::move(warning));
  }
}

} // namespace

void apply_default_classes(request& req, const lookup& view) {
  if (req.notes && is_about(req, {"networking.k8s.io", "ingresses"})) warn_about_annotations(req, view);
  if (req.what != operation::create) return;
  auto& object = *req.object;
  if (is_about(req, types::claims)) {
    if (api::find(object, {"spec", "storageClassName"}) ||
        api::find(object, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"}))
      return;
    if (auto found = default_of(view.list(types::storage_classes), "storageclass.kubernetes.io/is-default-class"))
      api::set_at(object, {"spec", "storageClassName"}, json::value(found->name()));
  } else if (is_about(req, {"networking.k8s.io", "ingresses"})) {
    if (api::find(object, {"spec", "ingressClassName"}) ||
        api::find(object, {"metadata", "annotations", "kubernetes.io/ingress.class"}))
      return;
    if (auto found = default_of(view.list(types::ingress_classes), "ingressclass.kubernetes.io/is-default-class"))
      api::set_at(object, {"spec", "ingressClassName"}, json::value(found->name()));
  }
}

outcome check_claim_growth(const request& req, const lookup& view) {
  if (!is_about(req, types::claims) || req.what != operation::update || !req.old) return {};
  auto size = [](const json::object& claim) {
    return api::quantity::parse(api::string_at(claim, {"spec", "resources", "requests", "storage"}, "0"));
  };
  auto now = size(*req.object), before = size(*req.old);
  if (!now || !before || *now <= *before) return {};
  if (api::string_at(*req.old, {"status", "phase"}) != "Bound")
    return refuse(req, "Only bound persistent volume claims can be expanded");
  auto name = api::string_at(*req.object, {"spec", "storageClassName"});
  for (auto& type : view.list(types::storage_classes))
    if (!name.empty() && type->name() == name && api::bool_at(type->body(), {"allowVolumeExpansion"})) return {};
  return refuse(req, "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc "
                     "must support resize");
}

} // namespace troupe::policies::admission
