#include "policies/apiserver/pod_security/hardening_preview.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/pod_security/evaluate.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::pod_security {

namespace {

/// A pod or a workload needs no line of its own if it has finished, or if its owner is listed.
bool is_listed_alone(const json::object& object) {
  const auto owner = corev1::pod(object).metadata().owner_references()[0].kind();
  for (const std::string_view kind :
       {"CronJob", "DaemonSet", "Deployment", "Job", "ReplicaSet", "ReplicationController", "StatefulSet"})
    if (owner == kind) return false;
  for (const auto& condition : api::list_at(object, {"status", "conditions"}))
    if (const auto type = api::string_at(condition, {"type"}); type == "Complete" || type == "Failed")
      if (api::string_at(condition, {"status"}) == "True") return false;
  const auto phase = api::string_at(object, {"status", "phase"});
  return phase != "Succeeded" && phase != "Failed";
}

bool has_foreign_auth_url(networkingv1::ingress ingress) {
  const auto url = ingress.annotations()["nginx.ingress.kubernetes.io/auth-url"];
  const auto scheme_end = url.find("://");
  if (scheme_end == std::string_view::npos) return false;
  const auto rest = url.substr(scheme_end + 3), host = rest.substr(0, rest.find_first_of(":/?"));
  if (const auto labels = text::split(host, '.'); labels.size() > 2 && labels[2] == "svc")
    return labels[1] != ingress.ns();
  if (host.starts_with('$')) return false;
  for (const auto rule : ingress.spec().rules())
    if (rule.host() != host) return true;
  return false;
}

} // namespace

std::string hardening_preview::check_workload(std::string_view kind, const json::object& object) const {
  const auto ns = api::string_at(object, {"metadata", "namespace"});
  if (!wanted_.restricts(ns) || labeled_namespaces_.contains(ns)) return {};
  if (!is_listed_alone(object)) return {};
  const auto& job = kind == "CronJob" ? api::object_or_empty(object, {"spec", "jobTemplate"}) : object;
  const auto& pod = kind == "Pod" ? object : api::object_or_empty(job, {"spec", "template"});
  const auto found =
      evaluate({level::restricted}, {api::object_or_empty(pod, {"metadata"}), api::object_or_empty(pod, {"spec"})});
  return found.empty() ? "" : "new pods would be rejected: " + reasons_of(found);
}

std::string hardening_preview::check_ingress(const json::object& object) const {
  const networkingv1::ingress ingress(object);
  if (has_foreign_auth_url(ingress)) return "its auth-url is outside its namespace, so requests would fail";
  std::vector<std::string_view> services{ingress.spec().default_backend().service().name()};
  for (const auto rule : ingress.spec().rules())
    for (const auto path : rule.http().paths())
      services.push_back(path.backend().service().name());
  for (const auto name : services)
    if (external_names_.contains({std::string(ingress.ns()), std::string(name)}))
      return fmt::format("requests for the ExternalName Service {} would fail", name);
  return {};
}

std::string hardening_preview::check(std::string_view kind, const json::object& object) {
  const std::string name(api::string_at(object, {"metadata", "name"}));
  if (kind == "Namespace") {
    if (api::find(object, {"metadata", "labels", enforce_label})) labeled_namespaces_.insert(name);
    return {};
  }
  if (kind == "Service") {
    const corev1::service service(object);
    if (service.spec().type() == "ExternalName") external_names_.emplace(service.ns(), name);
    return service.spec().external_ips().empty() ? "" : "it keeps its externalIPs, but could not be created again";
  }
  return kind == "Ingress" ? check_ingress(object) : check_workload(kind, object);
}

} // namespace troupe::policies::pod_security
