#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/framework/health/problems/write_conflict.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

std::string_view phase_of(const api::json::object& object) {
  return api::string_at(object, {"status", "phase"}, api::string_at(object, {"status", "state"}));
}

} // namespace

void check_deletion(findings& out) {
  auto& o = out.subject.object;
  auto since = api::string_at(o, {"metadata", "deletionTimestamp"});
  for (auto& f : api::list_at(o, {"metadata", "finalizers"})) {
    std::string name = f.is_string() ? std::string(f.get_string()) : api::json::serialize(f);
    if (name == "foregroundDeletion") {
      for (auto& child : out.subject.children)
        out.add(out.current("dependents"), codes::dependent, fmt::format("{} must be deleted first", name_of(child)));
      continue;
    }
    out.add_detailed(
        out.current("metadata"), codes::finalizer, name == "kubernetes.io/pvc-protection" ? details::claim_in_use : "",
        fmt::format("the finalizer {} has not been removed by its controller; deletion was requested at {}", name,
                    since));
  }
  if (known_kind(o) == "Namespace") {
    for (auto* type : {"NamespaceDeletionDiscoveryFailure", "NamespaceDeletionContentFailure",
                       "NamespaceContentRemaining", "NamespaceFinalizersRemaining"})
      out.add_condition(type, "True");
    for (auto& child : out.subject.children)
      out.add(out.current("dependents"), codes::content_remaining, fmt::format("{} still exists", name_of(child)));
  }
  const corev1::pod pod = o;
  const auto node = pod.spec().node_name();
  if (known_kind(o) == "Pod" && !node.empty() && !out.subject.unreadable.contains("nodes")) {
    if (out.subject.node.empty())
      out.add(out.node_state(), codes::node_gone,
              fmt::format("the node {} does not exist, so no kubelet can stop its containers", node));
    else if (!has_condition(out.subject.node, "Ready", "True"))
      out.add(out.node_state(), codes::node_not_ready,
              fmt::format("the node {} has not confirmed that the containers have stopped", node));
    else if (out.count() == 0)
      out.add(out.current("metadata"), codes::terminating,
              fmt::format("the kubelet of {} is stopping its containers; the grace period is {} s from {}", node,
                          pod.metadata().deletion_grace_period_seconds().value_or(0), since));
  }
  out.add_warning();
  if (out.count() == 0)
    out.add(out.current("metadata"), codes::terminating, fmt::format("it has been terminating since {}", since));
}

void check_references(findings& out) {
  const auto own_namespace = api::object_view(out.subject.object).ns();
  const bool has_account = std::ranges::any_of(out.subject.referenced,
                                               [](const auto& each) { return known_kind(each) == "ServiceAccount"; });
  for (const auto& each : out.subject.missing) {
    // A claim binds to an existing volume without a StorageClass object.
    if (each.kind == "StorageClass" && !out.subject.children.empty()) continue;
    const auto where = each.ns.empty() || each.ns == own_namespace ? "" : " in the namespace " + each.ns;
    auto message = fmt::format("its {}, {}/{}, does not exist{}", each.role, text::lower(each.kind), each.name, where);
    std::string_view detail = each.detail;
    if (!each.elsewhere.empty()) {
      message += fmt::format("; one of that name is in the namespace {}", text::join(each.elsewhere, ", "));
      if (detail == details::dependency)
        detail = details::dependency_elsewhere;
      else if (where.empty() && detail != harmless && detail != details::headless_service)
        detail = details::other_namespace;
    } else if (each.role == "subject" && has_account) {
      // Add-ons such as Flux list the accounts of all their optional components in one binding.
      detail = harmless;
    }
    out.add_detailed(out.spec(fmt::format("a read of {}/{}", text::lower(each.kind), each.name)), codes::not_found,
                     detail, std::move(message));
  }
}

void check_other_conditions(findings& out) {
  const bool is_pod = known_kind(out.subject.object) == "Pod";
  // A pod that has completed is not Ready.
  for (const auto condition : conditions_of(out.subject.object))
    if (health::reports_failure(condition) && (!is_pod || condition.status() == "True")) out.add(condition);
}

bool has_failed_phase(const api::json::object& object) {
  const auto phase = text::lower(phase_of(object));
  return phase.starts_with("fail") || phase.starts_with("error") || phase == "degraded";
}

void check_status(findings& out) {
  const auto& object = out.subject.object;
  check_other_conditions(out);
  if (has_failed_phase(object))
    out.add(out.status(), phase_of(object),
            std::string(api::string_at(object, {"status", "message"}, "its status reports a failure")));
  const auto generation = api::object_view(object).generation();
  if (generation > api::int_at(object, {"status", "observedGeneration"}, generation))
    out.add(out.status(), codes::not_observed, "its controller has not observed its latest spec yet");
  // A warning outlives its cause, so a condition that reports success takes precedence.
  // A write conflict is a health problem for as long as it lasts.
  static constexpr std::array<std::string_view, 1> checked{health::write_conflict.reason};
  if (out.count() > 0 || conditions_of(object).empty()) out.add_warning(checked);
}

} // namespace troupe::policies::inspection
