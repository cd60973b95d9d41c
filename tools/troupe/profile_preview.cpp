#include "tools/troupe/profile_preview.hpp"
#include "net/http/target.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/pod_security/hardening_preview.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/proxy/ingress/translation.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/text/encoding.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

using policies::pod_security::broken_object;

struct previewed_type {
  std::string_view kind, api_version, resource;
};

constexpr std::array<previewed_type, 10> previewed_types{{{"Namespace", "v1", "namespaces"},
                                                          {"Deployment", "apps/v1", "deployments"},
                                                          {"StatefulSet", "apps/v1", "statefulsets"},
                                                          {"DaemonSet", "apps/v1", "daemonsets"},
                                                          {"CronJob", "batch/v1", "cronjobs"},
                                                          {"Job", "batch/v1", "jobs"},
                                                          {"ReplicaSet", "apps/v1", "replicasets"},
                                                          {"ReplicationController", "v1", "replicationcontrollers"},
                                                          {"Pod", "v1", "pods"},
                                                          {"Service", "v1", "services"}}};
constexpr std::chrono::seconds preview_retry_time{10};

void for_each_listed(placement_client& cluster, const previewed_type& type,
                     const std::function<void(const api::json::object&)>& visit) {
  std::string next;
  do {
    const auto path = fmt::format("/{}/{}/{}?limit=500&continue={}", type.api_version == "v1" ? "api" : "apis",
                                  type.api_version, type.resource, net::http::percent_encode(next));
    const auto page = cluster.request(path, "", type.kind, preview_retry_time);
    for (const auto& item : api::list_at(page, {"items"}))
      visit(item.as_object());
    next = api::string_at(page, {"metadata", "continue"});
  } while (!next.empty());
}

api::object_table listed_table(placement_client& cluster, const previewed_type& type) {
  api::object_table out;
  for_each_listed(cluster, type, [&](const api::json::object& item) { out.put(api::object::make(item)); });
  return out;
}

/// The pod that the workload's controller would submit.
api::json::object submitted_pod(std::string_view kind, const api::json::object& workload) {
  const auto owner = api::object::make(workload);
  const auto& job = kind == "CronJob" ? api::object_or_empty(workload, {"spec", "jobTemplate"}) : workload;
  const corev1::pod_template_spec pod_template(api::object_or_empty(job, {"spec", "template"}));
  if (kind != "StatefulSet") {
    const auto version = std::ranges::find(previewed_types, kind, &previewed_type::kind)->api_version;
    return policies::controllers::pod_from_template(pod_template, *owner, version, kind);
  }
  auto pod = policies::controllers::stateful_pod(*owner, pod_template, "preview", 0);
  pod["metadata"].as_object().erase("name"); // A pod with that name may exist.
  return pod;
}

/// Returns the problems that Ingresses would have only if external names were denied.
std::vector<broken_object> broken_ingresses(placement_client& cluster) {
  namespace ingress = policies::ingress;
  const auto classes = listed_table(cluster, {"IngressClass", "networking.k8s.io/v1", "ingressclasses"});
  api::object_table served, secrets;
  for (const auto& each : listed_table(cluster, {"Ingress", "networking.k8s.io/v1", "ingresses"})) {
    for (const auto name : ingress::annotated_secrets(*each)) {
      const auto path = fmt::format("/api/v1/namespaces/{}/secrets?fieldSelector=metadata.name%3D{}", each->ns(),
                                    net::http::percent_encode(name));
      try {
        const auto found = cluster.request(path, "", "Secrets", preview_retry_time);
        for (const auto& secret : api::list_at(found, {"items"}))
          secrets.put(api::object::make(secret.as_object()));
      } catch (const command_error& error) {
        fmt::print(stderr, "troupe: warning: the preview of Ingress {} may be incomplete: {}\n", each->key().text(),
                   text::escape_controls(error.what()));
      }
    }
    if (auto copy = ingress::served_copy(*each, classes, secrets)) served.put(api::object::make(std::move(*copy)));
  }
  if (served.empty()) return {};
  const auto services = listed_table(cluster, previewed_types.back());
  const auto decode = [](std::string_view encoded) { return text::decode_base64_strict(encoded).value_or(""); };
  const auto allowed = ingress::translate(served, services, {}, decode, true);
  const auto denied = ingress::translate(served, services, {}, decode, false);
  std::vector<broken_object> out;
  for (const auto& problem : denied.problems)
    if (!allowed.problems.contains(problem))
      out.push_back({"Ingress", problem.ingress.ns, problem.ingress.name, "with this profile, " + problem.message});
  return out;
}

} // namespace

std::size_t print_broken_objects(placement_client& cluster, const policies::hardening& current,
                                 const policies::hardening& wanted, bool denies_external_names) {
  std::size_t failed_dry_runs = 0;
  std::string first_failure;
  const auto dry_run = [&](std::string_view kind,
                           const api::json::object& workload) -> std::optional<api::json::object> {
    const corev1::pod named(workload);
    try {
      return cluster.request(fmt::format("/api/v1/namespaces/{}/pods?dryRun=All", named.ns()),
                             api::json::serialize(submitted_pod(kind, workload)), "dry runs", preview_retry_time);
    } catch (const command_error& error) {
      if (failed_dry_runs++ == 0)
        first_failure = fmt::format("{} {}/{}: {}", kind, named.ns(), named.name(), error.what());
      return std::nullopt;
    }
  };
  std::size_t count = 0;
  const auto print = [&](const broken_object& broken) {
    if (count++ == 0) fmt::print(stderr, "The hardened profile would break these objects:\n");
    fmt::print(stderr, "  {} {}/{}: {}\n", broken.kind, broken.ns, broken.name, text::escape_controls(broken.reason));
  };
  policies::pod_security::hardening_preview preview(current, wanted, dry_run);
  for (const auto& type : previewed_types)
    for_each_listed(cluster, type, [&](const api::json::object& item) {
      if (const auto broken = preview.check(type.kind, item)) print(*broken);
    });
  if (!current.is_enabled() && !denies_external_names)
    for (const auto& broken : broken_ingresses(cluster))
      print(broken);
  if (failed_dry_runs > 0)
    fmt::print(stderr,
               "troupe: warning: for {} of the workloads, the dry run of a pod failed, so only the template and the "
               "running pods were checked. The first was {}\n",
               failed_dry_runs, text::escape_controls(first_failure));
  return count;
}

} // namespace troupe::tools
