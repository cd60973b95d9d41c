#include "policies/controller_manager/api_config/local_api_services.hpp"
#include "policies/api/schema/registry.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view automanaged_label = "kube-aggregator.kubernetes.io/automanaged";

struct api_priority {
  std::string_view service;
  int group, version;
};

/// The values of Kubernetes. They do not affect the order of discovery.
constexpr api_priority builtin_api_priorities[] = {
    {"v1.", 18000, 1},
    {"v1.apps", 17800, 15},
    {"v1.events.k8s.io", 17750, 15},
    {"v1.authentication.k8s.io", 17700, 15},
    {"v1.authorization.k8s.io", 17600, 15},
    {"v1.autoscaling", 17500, 15},
    {"v2.autoscaling", 17500, 30},
    {"v1.batch", 17400, 15},
    {"v1.certificates.k8s.io", 17300, 15},
    {"v1beta1.certificates.k8s.io", 17300, 9},
    {"v1.networking.k8s.io", 17200, 15},
    {"v1.policy", 17100, 15},
    {"v1.rbac.authorization.k8s.io", 17000, 15},
    {"v1.storage.k8s.io", 16800, 15},
    {"v1.apiextensions.k8s.io", 16700, 15},
    {"v1.admissionregistration.k8s.io", 16700, 15},
    {"v1.scheduling.k8s.io", 16600, 15},
    {"v1.coordination.k8s.io", 16500, 15},
    {"v1.node.k8s.io", 16300, 15},
    {"v1.discovery.k8s.io", 16200, 15},
    {"v1.resource.k8s.io", 16200, 21},
    {"v1.flowcontrol.apiserver.k8s.io", 16100, 21},
};
constexpr api_priority other_builtin_priority{"", 15800, 15}, custom_api_priority{"", 1000, 100};

struct local_api {
  std::string_view group, version;
  bool builtin;
};

json::object local_api_spec(std::string_view name, const local_api& local) {
  auto priority = local.builtin ? other_builtin_priority : custom_api_priority;
  for (const auto& known : builtin_api_priorities)
    if (known.service == name) priority = known;
  json::object spec{
      {"version", local.version}, {"groupPriorityMinimum", priority.group}, {"versionPriority", priority.version}};
  if (!local.group.empty()) spec["group"] = local.group;
  return spec;
}

/// The keys are the names of the APIServices.
std::map<std::string, local_api> local_apis(const api::object_table& definitions) {
  std::map<std::string, local_api> out;
  const auto add = [&](const local_api& local) {
    // Kubernetes has no local APIService for these groups. Helm would refuse to install metrics-server over one.
    if (local.group == "metrics.k8s.io" || local.group == api_services_type.group) return;
    out.try_emplace(fmt::format("{}.{}", local.version, local.group), local);
  };
  for (const auto& served : schema::registry::builtin().group_versions())
    add({served.group, served.version, true});
  for (const auto& definition : definitions)
    for (const auto& version : api::list_at(definition->spec(), {"versions"}))
      if (api::bool_at(version, {"served"}))
        add({api::string_at(definition->spec(), {"group"}), api::string_at(version, {"name"}), false});
  return out;
}

bool is_automanaged(const api::object& service) {
  const auto label = api::string_at(service.labels(), {automanaged_label});
  return (label == "true" || label == "onstart") && !service.spec().contains("service");
}

} // namespace

plan plan_local_api_services(const api::object_table& services, const api::object_table& definitions) {
  batch steps;
  auto missing = local_apis(definitions);
  for (const auto& service : services) {
    const auto wanted = missing.extract(std::string(service->name()));
    if (!is_automanaged(*service) || service->deleting()) continue;
    if (!wanted) {
      steps.push_back(remove(api_services_type, *service));
      // A user may be adding a Service to it.
      steps.back().resource_version = api::string_at(service->metadata(), {"resourceVersion"});
      continue;
    }
    auto spec = local_api_spec(wanted.key(), wanted.mapped());
    if (api::semantically_equal(service->spec(), spec)) continue;
    auto body = editable(*service);
    body["spec"] = std::move(spec);
    steps.push_back(update(api_services_type, std::move(body)));
  }
  for (const auto& [name, local] : missing) {
    json::object body{
        {"apiVersion", "apiregistration.k8s.io/v1"}, {"kind", "APIService"}, {"spec", local_api_spec(name, local)}};
    api::ensure_object(body, {"metadata"})["name"] = name;
    api::ensure_object(body, {"metadata", "labels"})[automanaged_label] = local.builtin ? "onstart" : "true";
    steps.push_back(create(api_services_type, std::move(body)));
    steps.back().exists_is_success = true;
  }
  plan out;
  out.then(std::move(steps));
  return out;
}

} // namespace troupe::policies::controllers
