#include "policies/diagnostics/inspector/checks.hpp"
#include "policies/diagnostics/inspector/why.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

struct kind_checks {
  std::string_view kind, checked, not_checked;
};

constexpr std::string_view replica_checks = "observed generation, ready replicas",
                           application_checks = "whether the application works and is reachable",
                           webhook_checks = "warning events, the Services and workloads behind the webhooks",
                           webhook_gaps = "certificates, webhooks that are called by URL";

/// Keep this table in step with the rules in why.cpp.
constexpr kind_checks checks_by_kind[] = {
    {"Pod", "scheduling, readiness", application_checks},
    {"Deployment", "observed generation, updated and ready replicas", application_checks},
    {"ReplicaSet", replica_checks, application_checks},
    {"ReplicationController", replica_checks, application_checks},
    {"StatefulSet", replica_checks, "rollout progress, whether the application works and is reachable"},
    {"DaemonSet", "observed generation, ready pods", "rollout progress, nodes that it does not select or tolerate"},
    {"Job", "completion", "the results of its pods"},
    {"CronJob", "whether its controller runs", "its schedule, suspension, the results of its Jobs"},
    {"Service", "endpoints, named target ports, load balancer address, warning events",
     "numeric target ports, network policies, reachability"},
    {"PersistentVolumeClaim", "binding, the node that stores its data", "free space, mounts, resizing"},
    {"PersistentVolume", "phase", "the storage behind it"},
    {"ResourceClaim", "allocation", "the health of its devices"},
    {"Node", "readiness, pressure and network conditions, cordon", "taints, free capacity"},
    {"MutatingWebhookConfiguration", webhook_checks, webhook_gaps},
    {"ValidatingWebhookConfiguration", webhook_checks, webhook_gaps},
};

} // namespace

check_scope scope_of_checks(const api::json::object& object) {
  constexpr std::string_view common = "pending deletion, unsupported fields";
  const auto kind = api::string_at(object, {"kind"});
  if (kind == "Service" && api::string_at(object, {"spec", "type"}) == "ExternalName")
    return {std::string(common), "whether the external name resolves", false};
  for (auto& each : checks_by_kind)
    if (each.kind == kind) return {fmt::format("{}, {}", each.checked, common), std::string(each.not_checked), true};
  return {std::string(common), fmt::format("everything else; there are no rules for the kind {}", kind), false};
}

std::string no_reasons_text(const api::json::object& object) {
  const auto scope = scope_of_checks(object);
  const auto* result = !scope.has_rules  ? "not checked"
                       : settled(object) ? "no problem found"
                                         : "not in its desired state, and no cause found";
  return fmt::format("{}: {}.\nChecked: {}.\nNot checked: {}.\n", name_of(object), result, scope.checked,
                     scope.not_checked);
}

} // namespace troupe::policies::inspection
