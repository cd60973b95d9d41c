#include "policies/apiserver/pod_security/hardening_preview.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/pod_security/evaluate.hpp"
#include <fmt/format.h>

namespace troupe::policies::pod_security {

namespace {

/// Returns an empty string if no built-in workload owns the object.
std::string_view owning_workload_uid(const json::object& object) {
  for (const auto owner : corev1::pod(object).metadata().owner_references())
    for (const std::string_view kind :
         {"CronJob", "DaemonSet", "Deployment", "Job", "ReplicaSet", "ReplicationController", "StatefulSet"})
      if (owner.kind() == kind) return owner.uid();
  return {};
}

bool has_finished(const json::object& object) {
  if (api::find(object, {"metadata", "deletionTimestamp"})) return true;
  for (const auto& condition : api::list_at(object, {"status", "conditions"}))
    if (const auto type = api::string_at(condition, {"type"}); type == "Complete" || type == "Failed")
      if (api::string_at(condition, {"status"}) == "True") return true;
  const auto phase = api::string_at(object, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

/// A new pod has no ephemeral containers, so those of a running pod are ignored.
std::string restricted_violations(const json::object& pod) {
  auto spec = api::object_or_empty(pod, {"spec"});
  spec.erase("ephemeralContainers");
  return reasons_of(evaluate({level::restricted}, {api::object_or_empty(pod, {"metadata"}), spec}));
}

} // namespace

std::optional<broken_object> hardening_preview::check_dependent(std::string_view kind, const json::object& object,
                                                                std::string_view owner_uid) {
  if (kind != "Pod") {
    top_owners_.emplace(api::string_at(object, {"metadata", "uid"}), owner_uid);
    return std::nullopt;
  }
  if (const auto top = top_owners_.find(owner_uid); top != top_owners_.end()) owner_uid = top->second;
  const auto owner = passed_.find(owner_uid);
  if (owner == passed_.end()) return std::nullopt;
  // Admission can treat a controller differently from the user who runs the preview.
  const auto reasons = restricted_violations(object);
  if (reasons.empty()) return std::nullopt;
  auto out = std::move(passed_.extract(owner).mapped());
  out.reason = fmt::format("a new pod like {} would be rejected: {}", corev1::pod(object).name(), reasons);
  return out;
}

std::optional<broken_object> hardening_preview::check_workload(broken_object named, const json::object& object) {
  if (!wanted_.restricts(named.ns) || current_.restricts(named.ns)) return std::nullopt;
  if (labeled_namespaces_.contains(named.ns) || has_finished(object)) return std::nullopt;
  if (const auto owner = owning_workload_uid(object); !owner.empty()) return check_dependent(named.kind, object, owner);
  const auto& job = named.kind == "CronJob" ? api::object_or_empty(object, {"spec", "jobTemplate"}) : object;
  const auto reasons = restricted_violations(
      named.kind == "Pod"
          ? object
          : admitted_pod_(named.kind, object).value_or(api::object_or_empty(job, {"spec", "template"})));
  if (reasons.empty()) {
    if (named.kind != "Pod") passed_.emplace(api::string_at(object, {"metadata", "uid"}), std::move(named));
    return std::nullopt;
  }
  named.reason = "new pods would be rejected: " + reasons;
  return named;
}

std::optional<broken_object> hardening_preview::check(std::string_view kind, const json::object& object) {
  broken_object named{std::string(kind), std::string(api::string_at(object, {"metadata", "namespace"})),
                      std::string(api::string_at(object, {"metadata", "name"})), ""};
  if (kind == "Namespace") {
    if (api::find(object, {"metadata", "labels", enforce_label})) labeled_namespaces_.insert(named.name);
    return std::nullopt;
  }
  if (kind != "Service") return check_workload(std::move(named), object);
  if (current_.is_enabled() || corev1::service(object).spec().external_ips().empty()) return std::nullopt;
  named.reason = "it keeps its externalIPs, but could not be created again";
  return named;
}

} // namespace troupe::policies::pod_security
