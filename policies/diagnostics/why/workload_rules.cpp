#include "policies/api/conditions.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/policy_v1.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

struct pod_counts {
  std::int64_t wanted = 0, ready = 0;
  std::int64_t outdated = 0; ///< Those that the update strategy has yet to replace
};

pod_counts counts_of(const api::json::object& workload) {
  const auto kind = known_kind(workload);
  if (const appsv1::daemon_set set = workload; kind == "DaemonSet") {
    const auto wanted = set.status().desired_number_scheduled();
    const bool rolls = set.spec().update_strategy().type() == "RollingUpdate";
    return {wanted, set.status().number_ready(), rolls ? wanted - set.status().updated_number_scheduled() : 0};
  }
  // The other kinds have these fields in the same places.
  const appsv1::stateful_set set = workload;
  const auto status = set.status();
  pod_counts out{set.spec().replicas().value_or(1), status.ready_replicas()};
  if (kind == "Deployment") out.outdated = std::max(out.wanted, status.replicas()) - status.updated_replicas();
  if (const auto strategy = set.spec().update_strategy(); kind == "StatefulSet" && strategy.type() == "RollingUpdate")
    out.outdated = out.wanted - strategy.rolling_update().partition().value_or(0) - status.updated_replicas();
  return out;
}

bool is_observed(const api::json::object& object) {
  return api::object_view(object).generation() <= api::int_at(object, {"status", "observedGeneration"});
}

bool is_finished(const api::json::object& job) {
  return has_condition(job, "Complete", "True") || has_condition(job, "Failed", "True");
}

/// Returns false if no controller runs for the kind.
bool check_controller(findings& out) {
  if (out.subject.controlled != false) return true;
  if (!out.subject.outage)
    out.add({"the actors of the nodes", out.now}, codes::no_controller,
            fmt::format("no controller for the kind {} is running in this cluster", known_kind(out.subject.object)));
  return false;
}

/// An ordered rolling update waits for every pod to be ready, even for one that the update would repair.
void check_old_pods(findings& out) {
  const appsv1::stateful_set set = out.subject.object;
  const auto strategy = set.spec().update_strategy();
  const auto is_old = [&](corev1::pod pod) {
    return pod.labels()["controller-revision-hash"] != set.status().update_revision();
  };
  const auto is_being_replaced = [&](corev1::pod pod) {
    return pod.deleting() || (!is_old(pod) && !api::is_pod_ready(pod));
  };
  if (set.status().update_revision().empty() || std::ranges::any_of(out.subject.children, is_being_replaced)) return;
  for (const corev1::pod pod : out.subject.children) {
    const auto ordinal = text::leading_number<std::int64_t>(pod.name().substr(pod.name().rfind('-') + 1));
    if (is_old(pod) && !api::is_pod_ready(pod) && ordinal >= strategy.rolling_update().partition().value_or(0))
      out.add(out.current("pods"), codes::stuck_on_old_pod,
              fmt::format("pod/{} has an old revision of the template and is not ready, and the "
                          "StatefulSet does not replace such a pod",
                          pod.name()));
  }
}

void check_governing_service(findings& out) {
  const auto& set = out.subject.object;
  const auto* service = find_referenced(out.subject, "Service", appsv1::stateful_set(set).spec().service_name());
  if (!service) return;
  const auto spec = corev1::service(*service).spec();
  if (!spec.selector().empty() && !runs_pods_of(set, *service))
    out.add(out.spec("that of its Service"), codes::service_mismatch,
            name_of(*service) + " does not select its pods, so they have no DNS names");
  else if (spec.cluster_ip() != "None")
    out.add(out.spec("that of its Service"), codes::not_headless,
            name_of(*service) + ", its serviceName, is not headless");
}

/// For a StatefulSet or DaemonSet whose update strategy has nothing left to do.
void check_held_update(findings& out, std::int64_t wanted) {
  const auto& workload = out.subject.object;
  const auto strategy = appsv1::stateful_set(workload).spec().update_strategy();
  const auto updated = known_kind(workload) == "DaemonSet"
                           ? appsv1::daemon_set(workload).status().updated_number_scheduled()
                           : appsv1::stateful_set(workload).status().updated_replicas();
  const auto partition = strategy.rolling_update().partition().value_or(0);
  if (updated < wanted && (partition > 0 || strategy.type() == "OnDelete"))
    out.add(
        out.status(), codes::update_held,
        fmt::format("{} of {} pods have the current template, because {}", updated, wanted,
                    partition > 0 ? fmt::format("its partition is {}", partition) : "its update strategy is OnDelete"));
}

/// The eviction API rejects a pod that has two budgets.
void check_overlap(findings& out) {
  const auto selector_of = [](policyv1::pod_disruption_budget budget) {
    const auto none = api::label_selector::nothing();
    return budget.spec().selector() ? api::label_selector::from(budget.spec().selector()).value_or(none) : none;
  };
  const auto own = selector_of(out.subject.object);
  for (const auto& other : out.subject.siblings) {
    if (name_of(other) == name_of(out.subject.object)) continue;
    const auto others = selector_of(other);
    for (const corev1::pod pod : out.subject.pods)
      if (own.matches(pod.labels()) && others.matches(pod.labels()))
        return out.add(out.spec("those of the other budgets"), codes::overlapping_budgets,
                       fmt::format("pod/{} cannot be evicted, because {} selects it too", pod.name(), name_of(other)));
  }
}

/// Operators protect a primary with a budget that allows no eviction. That is a problem only once a drain needs one.
void report_exhausted_budget(findings& out, policyv1::pod_disruption_budget_status status) {
  auto message = fmt::format("it allows no eviction: {} of {} pods are healthy, and it requires {}",
                             status.current_healthy(), status.expected_pods(), status.desired_healthy());
  if (status.current_healthy() < status.expected_pods())
    return out.add_detailed(out.status(), codes::insufficient_pods, out.subject.node.empty() ? harmless : "",
                            std::move(message));
  if (out.subject.node.empty())
    return out.add_detailed(out.status(), codes::blocks_evictions, harmless, std::move(message));
  out.add(out.status(), codes::blocks_evictions,
          fmt::format("{}; one of them runs on {}, which is cordoned", message, name_of(out.subject.node)));
}

} // namespace

bool is_rolled_out(const api::json::object& workload) {
  const auto counts = counts_of(workload);
  return is_observed(workload) && counts.ready >= counts.wanted && counts.outdated <= 0 &&
         !has_condition(workload, "ReplicaFailure", "True");
}

void check_replicas(findings& out) {
  const auto& workload = out.subject.object;
  const auto counts = counts_of(workload);
  if (known_kind(workload) == "StatefulSet") {
    check_old_pods(out);
    check_governing_service(out);
  }
  if (is_rolled_out(workload)) {
    check_held_update(out, counts.wanted);
    // A Deployment keeps its old ReplicaSets at zero.
    const bool owned = api::array_at(workload, {"metadata", "ownerReferences"}) != nullptr;
    if (counts.wanted > 0 || (owned && known_kind(workload) == "ReplicaSet")) return;
    if (known_kind(workload) == "DaemonSet")
      out.add(out.status(), codes::no_nodes, "no node matches its nodeSelector, its affinity and its tolerations");
    else
      out.add(out.spec(), codes::scaled_to_zero, "it is scaled to 0 replicas");
    return;
  }
  const bool controlled = check_controller(out);
  if (api::bool_at(workload, {"spec", "paused"})) out.add(out.spec(), codes::paused, "its rollout is paused");
  if (controlled && !is_observed(workload))
    out.add(out.status(), codes::not_observed, "its controller has not observed its latest spec yet");
  out.add_condition("ReplicaFailure", "True");
  out.add_condition("Progressing", "False");
  out.add_condition("Available", "False");
  if (counts.ready < counts.wanted)
    out.add(out.status(), codes::not_ready, fmt::format("{} of {} pods are ready", counts.ready, counts.wanted));
  else if (counts.outdated > 0)
    out.add(out.status(), codes::rolling_out, fmt::format("{} pods are not updated yet", counts.outdated));
  // An earlier rejection must not hide the problems of the pods that have been created since.
  static constexpr std::array<std::string_view, 1> resolved{codes::failed_create};
  const bool has_all_pods = known_kind(workload) != "Deployment" &&
                            std::ranges::count_if(out.subject.children, api::is_active) >= counts.wanted &&
                            counts.ready < counts.wanted;
  out.add_warning(std::span(resolved).first(has_all_pods ? 1 : 0));
}

void check_job(findings& out) {
  const batchv1::job job = out.subject.object;
  if (settled(out.subject.object)) return;
  const bool controlled = check_controller(out);
  if (job.spec().suspend().value_or(false)) return out.add(out.spec(), codes::suspended, "it is suspended");
  if (out.add_condition("Failed", "True") || out.add_condition("FailureTarget", "True")) return;
  if (job.spec().parallelism() == 0)
    return out.add(out.spec(), codes::no_parallelism, "it starts no pod, because its parallelism is 0");
  const bool has_pending =
      std::ranges::any_of(out.subject.children, [](corev1::pod pod) { return pod.status().phase() == "Pending"; });
  if (controlled && !job.status().start_time())
    out.add(out.status(), codes::not_started, "its controller has not processed it yet");
  else if (controlled)
    out.add(out.status(), codes::running,
            fmt::format("{} of {} pods have succeeded, {} {} {}", job.status().succeeded(),
                        job.spec().completions().value_or(1), job.status().active(),
                        job.status().active() == 1 ? "is" : "are",
                        !has_pending                 ? "running"
                        : job.status().active() == 1 ? "pending"
                                                     : "pending or running"));
  if (job.status().failed() > job.status().succeeded() + (job.status().active() > 0 ? 1 : 0))
    out.add(out.status(), codes::retrying, fmt::format("{} of its pods have failed", job.status().failed()));
  if (job.status().active() == 0) out.add_warning();
}

bool is_superseded(const api::json::object& job, const std::vector<api::json::object>& jobs) {
  const auto created = [](batchv1::job each) { return each.metadata().creation_timestamp(); };
  return is_finished(job) && std::ranges::any_of(jobs, [&](const auto& other) {
           return is_finished(other) && created(other) > created(job);
         });
}

void check_cron_job(findings& out) {
  const batchv1::cron_job cron_job = out.subject.object;
  const auto& jobs = out.subject.children;
  check_controller(out);
  if (cron_job.spec().suspend().value_or(false)) out.add(out.spec(), codes::suspended, "it is suspended");
  for (const auto& job : jobs)
    if (has_condition(job, "Failed", "True") && !is_superseded(job, jobs))
      out.add(out.current("Jobs"), codes::last_job_failed,
              fmt::format("its last finished Job, {}, failed", api::object_view(job).name()));
  for (const corev1::event event : out.subject.events)
    if (event.reason() == codes::job_already_active)
      for (const batchv1::job job : jobs)
        if (!is_finished(job.document()) && last_seen(event) >= job.status().start_time())
          out.add(event_observation(event), codes::job_already_active,
                  fmt::format("it skips runs, because job/{} is still running", job.name()));
  const auto succeeded = cron_job.status().last_successful_time();
  const auto is_current = [&](corev1::event event) {
    return event.type() == "Warning" && last_seen(event) > succeeded;
  };
  static constexpr std::array<std::string_view, 1> of_manual_jobs{"UnexpectedJob"};
  if (std::ranges::any_of(out.subject.events, is_current)) out.add_warning(of_manual_jobs);
}

void check_autoscaler(findings& out) {
  out.add_condition("AbleToScale", "False");
  out.add_condition("ScalingActive", "False");
  const auto spec = autoscalingv2::horizontal_pod_autoscaler(out.subject.object).spec();
  const auto conditions = conditions_of(out.subject.object);
  if (const auto limited = api::find_condition(conditions, "ScalingLimited");
      limited.reason() == codes::too_many_replicas && spec.min_replicas() != spec.max_replicas())
    out.add(limited);
  if (conditions.empty()) out.add(out.status(), codes::not_observed, "its controller has not processed it yet");
}

void check_disruption_budget(findings& out) {
  if (!is_observed(out.subject.object))
    return out.add(out.status(), codes::not_observed, "its controller has not processed it yet");
  check_overlap(out);
  const auto status = policyv1::pod_disruption_budget(out.subject.object).status();
  const auto allowed = api::find_condition(status.conditions(), "DisruptionAllowed");
  if (allowed.reason() == "SyncFailed")
    out.add(allowed);
  else if (status.expected_pods() == 0)
    out.add(out.status(), codes::no_pods, "its selector matches no pod");
  else if (status.disruptions_allowed() == 0)
    report_exhausted_budget(out, status);
}

} // namespace troupe::policies::inspection
