#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/why/references.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The rules of a kind, and how a diagnosis describes them.
struct kind_checks {
  std::string_view kind;
  kind_rules run;
  std::string_view checked, not_checked;
};

constexpr std::string_view replica_checks = "observed generation, rollout, ready replicas, its pods",
                           application_checks = "whether the application works and is reachable",
                           webhook_checks = "warning events, the Services and workloads behind the webhooks",
                           webhook_gaps = "certificates, webhooks that are called by URL",
                           role_checks = "the API groups of built-in resources",
                           binding_checks = "its role, whether its ServiceAccounts exist",
                           binding_gaps = "whether the role grants what its subjects need",
                           request_gaps =
                               "whether a request matches its hosts and paths, DNS, the responses of its backends, "
                               "whether clients trust the certificate's issuer, "
                               "whether the ipBlocks of NetworkPolicies match its proxies";

constexpr kind_checks checks_by_kind[] = {
    {"Pod", check_pod,
     "scheduling, readiness, restarts, its node, its claims, ConfigMaps and Secrets, the Services that it names",
     application_checks},
    {"Deployment", check_replicas, replica_checks, application_checks},
    {"ReplicaSet", check_replicas, replica_checks, application_checks},
    {"ReplicationController", check_replicas, replica_checks, application_checks},
    {"StatefulSet", check_replicas, replica_checks, application_checks},
    {"DaemonSet", check_replicas, replica_checks,
     "nodes that it does not select or tolerate, whether the application works"},
    {"Job", check_job, "completion", "the results of its pods"},
    {"CronJob", check_cron_job, "suspension, its current and last Jobs, ConfigMaps and Secrets",
     "whether its schedule is the intended one"},
    {"HorizontalPodAutoscaler", check_autoscaler, "conditions, its target", "whether its thresholds suit the load"},
    {"PodDisruptionBudget", check_disruption_budget, "selected pods, allowed evictions, other budgets",
     "whether evicted pods fit on other nodes"},
    {"Service", check_service,
     "selector, its pods, listening TCP ports, network policies that deny all clients, load balancer address",
     "the responses of its pods, access for a specific client (see --from and --to)"},
    {"Ingress", check_ingress,
     "address, certificates, warning events, its Services and their pods, listening TCP ports", request_gaps},
    {"Route", check_route, "conditions, its Gateways, its Services and their pods, listening TCP ports", request_gaps},
    {"Gateway", check_gateway, "conditions, listeners, certificates, its class", "its routes"},
    {"NetworkPolicy", check_network_policy, "whether it selects a pod", "what it allows (see --from and --to)"},
    {"RoleBinding", check_status, binding_checks, binding_gaps},
    {"ClusterRoleBinding", check_status, binding_checks, binding_gaps},
    {"Role", check_role, role_checks, binding_gaps},
    {"ClusterRole", check_role, role_checks, binding_gaps},
    {"ResourceQuota", check_quota, "exhausted resources", "whether new pods fit"},
    {"PersistentVolumeClaim", check_volume_claim, "binding, resizing, the node that stores its data",
     "free space, mounts, whether its data exists (see 'troupe volume list')"},
    {"PersistentVolume", check_volume, "phase", "the storage behind it"},
    {"ResourceClaim", check_resource_claim, "allocation", "the health of its devices"},
    {"Node", check_node, "readiness, pressure and network conditions, cordon", "taints, free capacity"},
    {"MutatingWebhookConfiguration", check_status, webhook_checks, webhook_gaps},
    {"ValidatingWebhookConfiguration", check_status, webhook_checks, webhook_gaps},
};

/// The sources that a check needs besides the object itself.
constexpr std::pair<std::string_view, std::string_view> sources_by_check[] = {
    {"restarts", "events"},
    {"warning events", "events"},
    {"its node", "nodes"},
    {"its claims", "persistentvolumeclaims resourceclaims"},
    {"ConfigMaps and Secrets", "configmaps secrets"},
    {"the Services that it names", "services configmaps secrets networkpolicies namespaces"},
    {"its pods", "pods replicasets"},
    {"its endpoints", "endpointslices"},
    {"selector", "pods"},
    {"ready pods", "pods"},
    {"whether it selects a pod", "pods"},
    {"listening TCP ports", "pods services nodes/proxy"},
    {"network policies", "pods networkpolicies namespaces"},
    {"network policies that deny all clients", "pods networkpolicies"},
    {"certificates", "secrets ingresses"},
    {"its Services and their pods", "services pods"},
    {"its Gateways", "gateways"},
    {"its class", "gatewayclasses"},
    {"its current and last Jobs", "jobs"},
    {"its target", "deployments statefulsets replicasets"},
    {"other budgets", "poddisruptionbudgets pods"},
    {"its role", "roles clusterroles"},
    {"whether its ServiceAccounts exist", "serviceaccounts"},
    {"the node that stores its data", "persistentvolumes nodes"},
    {"the Services and workloads behind the webhooks", "services pods deployments statefulsets daemonsets"},
    {"the workloads that it owns", "pods deployments statefulsets daemonsets"},
    {"workloads", "deployments statefulsets daemonsets replicasets replicationcontrollers jobs cronjobs"},
    {"Services and Ingresses", "services ingresses"},
    {"volume binding", "persistentvolumeclaims persistentvolumes storageclasses"},
    {"health problems and active faults", "health nodes"},
};

check_scope divide_checks(std::string_view checks, std::string_view never, const std::set<std::string>& lacking,
                          bool has_rules = true) {
  const auto all = fmt::format("{}, health problems and active faults", checks);
  std::vector<std::string_view> done, skipped;
  for (const auto part : text::split(all, ',')) {
    const auto check = text::trim(part);
    const bool lacks_source = std::ranges::any_of(sources_by_check, [&](const auto& entry) {
      return entry.first == check && std::ranges::any_of(text::split(entry.second, ' '), [&](std::string_view source) {
               return lacking.contains(std::string(source));
             });
    });
    (lacks_source ? skipped : done).push_back(check);
  }
  if (lacking.contains(further_dependents)) skipped.emplace_back("more than 20 dependents of one object");
  if (lacking.contains(throttling_source)) skipped.emplace_back(throttling_source);
  skipped.push_back(never);
  return {text::join(done, ", "), text::join(skipped, ", "), has_rules};
}

} // namespace

kind_rules rules_for(const api::json::object& object) {
  const auto kind = is_route(object) ? "Route" : known_kind(object);
  for (const auto& each : checks_by_kind)
    if (each.kind == kind) return each.run;
  return check_status;
}

check_scope scope_of_checks(const api::json::object& object, const std::set<std::string>& lacking) {
  if (api::object_view(object).deleting()) return divide_checks("pending deletion", "everything else", lacking);
  const auto scope = [&](std::string_view checks, std::string_view never, bool has_rules) {
    return divide_checks(fmt::format("{}, pending deletion, unsupported fields", checks), never, lacking, has_rules);
  };
  const auto kind = is_route(object) ? "Route" : known_kind(object);
  const auto service = corev1::service(object).spec();
  if (kind == "Service" && service.type() == "ExternalName")
    return scope("the form of the external name", "whether the external name resolves", false);
  if (kind == "Service" && service.selector().empty())
    return scope("its endpoints, load balancer address", "whether its endpoints accept connections", true);
  if (kind == "Namespace") return scope("warning events", "its contents (see 'troupe inspect why -n NAME')", false);
  if (kind == "Secret" && api::string_at(object, {"type"}) == "kubernetes.io/tls")
    return scope("the certificate's dates and key", "whether clients trust its issuer", true);
  for (const auto& each : checks_by_kind)
    if (each.kind == kind) return scope(each.checked, each.not_checked, true);
  const auto rest =
      fmt::format("everything else; there are no rules for the kind {}", api::string_at(object, {"kind"}));
  const bool has_conditions = !conditions_of(object).empty();
  return scope(has_conditions ? "conditions, the workloads that it owns" : "warning events", rest, has_conditions);
}

check_scope scope_of_scan(const std::set<std::string>& lacking) {
  return divide_checks(
      "workloads, pods, warning events, Services and Ingresses, listening TCP ports, certificates, "
      "network policies, volume binding",
      "the responses of applications, free space in volumes, specific connections (see --from and --to)", lacking);
}

check_scope scope_of_connection(const std::set<std::string>& lacking, bool is_tcp_service) {
  return divide_checks(is_tcp_service ? "ports, listening TCP ports, ready pods, network policies, dnsPolicy"
                                      : "ready pods, network policies",
                       "the responses of the pods, the network between nodes (see 'troupe doctor')", lacking);
}

} // namespace troupe::policies::inspection
