#include "policies/apiserver/admission/chain.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>
#include <type_traits>

namespace troupe::policies::admission {

api::failure refuse(const request& req, std::string_view why) {
  const api::view object(req.object);
  std::string_view name = req.name;
  for (const auto* field : {"name", "generateName"})
    if (name.empty()) name = api::string_at(object.document(), {"metadata", field});
  if (name.empty()) name = "Unknown";
  return api::failure(api::forbidden(req.resource, name, why));
}

bool is_about(const request& req, const api::group_resource& type, std::string_view subresource) {
  return req.resource == type && req.subresource == subresource;
}

bool creates(const request& req, const api::group_resource& type) {
  return req.what == operation::create && is_about(req, type);
}

namespace {

/// A part that refuses nothing.
template <auto Act> outcome always(request& req, const lookup& view) {
  if constexpr (std::is_invocable_v<decltype(Act), request&, const lookup&>)
    Act(req, view);
  else
    Act(req);
  return {};
}

/// One that only looks.
template <outcome (*Look)(const request&, const lookup&)> outcome looks(request& req, const lookup& view) {
  return Look(req, view);
}

outcome check_requests(const request& req, const lookup&) { return check_certificates(req); }

bool is_enabled(std::string_view plugin_name, const request& req) {
  return std::ranges::find(req.disabled_plugins, plugin_name) == req.disabled_plugins.end();
}

} // namespace

std::span<const plugin> chain() {
  using namespace types;
  static const plugin all[] = {
      {"NamespaceLifecycle", find_namespace, looks<namespace_lifecycle>, {}, {namespaces}},
      {"LimitRanger", {}, apply_limit_ranges, check_limit_ranges, {limit_ranges}},
      {"ServiceAccount", find_service_account, apply_service_account, check_service_account, {service_accounts}},
      {"NodeRestriction", find_restricted, looks<restrict_node>, {}, {nodes}, find_token_takers},
      {"TaintNodesByCondition", {}, always<taint_new_node>},
      {"PodTopologyLabels", find_node, always<label_topology>, {}, {nodes}},
      {"PodSecurity", {}, {}, check_pod_security, {namespaces}},
      {"Priority", find_priority_class, apply_priority, check_priority_class, {priority_classes}},
      {"RuntimeClass", find_runtime_class, apply_runtime_class, {}, {runtime_classes}},
      {"DefaultTolerationSeconds", {}, always<add_default_tolerations>},
      {"DefaultStorageClass and DefaultIngressClass",
       {},
       always<apply_default_classes>,
       {},
       {storage_classes, ingress_classes}},
      {"StorageObjectInUseProtection", {}, always<protect_storage>},
      {"CertificateApproval, CertificateSigning, ClusterTrustBundleAttest and CertificateSubjectRestriction",
       {},
       {},
       check_requests},
      {"PodResize", find_resized_node, {}, check_pod_resize, {nodes}},
      {"PersistentVolumeClaimResize", {}, {}, check_claim_growth, {storage_classes}},
      {"DRAAdminAccess", {}, {}, check_device_access, {namespaces}},
      {"DRAExtendedResource", {}, {}, {}, {}, find_device_quota_inputs},
      {"CoreDNSWarnings", find_dns_service, {}, check_coredns_config},
  };
  return all;
}

std::vector<reference> references_of(const request& req) {
  references out;
  for (auto& step : chain())
    if (step.find && req.object && is_enabled(step.name, req)) step.find(req, out);
  return out;
}

std::vector<reference> references_beyond(const request& req, const lookup& view) {
  references out;
  for (auto& step : chain())
    if (step.find_more && req.object && is_enabled(step.name, req)) step.find_more(req, view, out);
  return out;
}

api::result<void> mutate(request& req, const lookup& view) {
  // What has no object is a deletion, which only these two look at.
  if (!req.object) {
    if (is_enabled("NamespaceLifecycle", req))
      if (auto done = namespace_lifecycle(req, view); !done) return done;
    return is_enabled("NodeRestriction", req) ? restrict_node(req, view) : outcome{};
  }
  for (auto& step : chain())
    if (step.mutate && is_enabled(step.name, req))
      if (auto done = step.mutate(req, view); !done) return done;
  return {};
}

api::result<void> check(const request& req, const lookup& view) {
  for (auto& step : chain())
    if (step.check && req.object && is_enabled(step.name, req))
      if (auto done = step.check(req, view); !done) return done;
  return {};
}

} // namespace troupe::policies::admission
