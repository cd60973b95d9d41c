#include "policies/diagnostics/chaos/app/settling.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/time.hpp"
#include "policies/diagnostics/chaos/app/verdict.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::chaos::app {

namespace {

namespace json = api::json;

constexpr std::int64_t new_container_settle_ms = 30'000;

std::string abridged_list(std::vector<std::string> items) {
  constexpr std::size_t shown_max = 8;
  if (const auto count = items.size(); count > shown_max) {
    items.resize(shown_max);
    items.push_back(fmt::format("and {} more", count - shown_max));
  }
  return troupe::text::join(items, "; ");
}

void add_workload(app_state& to, std::string_view kind, const json::object& workload) {
  const auto status = [&](std::string_view field) { return api::int_at(workload, {"status", field}); };
  const bool is_daemon = kind == "DaemonSet";
  const auto desired = is_daemon ? status("desiredNumberScheduled") : api::int_at(workload, {"spec", "replicas"});
  auto ready = status(is_daemon ? "numberReady" : "readyReplicas");
  // During a rollout, the old pods are ready, and they would hide new ones that never start.
  const auto outdated = is_daemon ? desired - status("updatedNumberScheduled")
                                  : status("replicas") - status("updatedReplicas") -
                                        api::int_at(workload, {"spec", "updateStrategy", "rollingUpdate", "partition"});
  if (outdated > 0 && api::string_at(workload, {"spec", "updateStrategy", "type"}) != "OnDelete")
    ready = std::max<std::int64_t>(ready - outdated, 0);
  const auto name = fmt::format("{} {}", kind, qualified_name(workload));
  to.replicas[name] = desired;
  if (const auto updated = status(is_daemon ? "updatedNumberScheduled" : "updatedReplicas");
      updated < desired && ready >= desired)
    to.held_updates.push_back(
        fmt::format("{} has its current template in only {} of {} pods, so that template was not fully tested; lower "
                    "the partition, or delete the old pods if the strategy is OnDelete",
                    name, updated, desired));
  if (status("observedGeneration") < api::int_at(workload, {"metadata", "generation"}))
    to.problems.push_back(name + " has not started its rollout");
  else if (outdated > 0 && ready < desired && api::bool_at(workload, {"spec", "paused"}))
    to.problems.push_back(name + " is paused, and has pods with an old template");
  else if (ready < desired)
    to.problems.push_back(fmt::format("{} has {} of {} pods ready and up to date", name, ready, desired));
}

void add_job(app_state& to, const json::object& job) {
  const auto is = [&](std::string_view type) {
    return std::ranges::any_of(api::list_at(job, {"status", "conditions"}), [&](const auto& each) {
      return api::string_at(each, {"type"}) == type && api::string_at(each, {"status"}) == "True";
    });
  };
  const auto name = "Job " + qualified_name(job);
  const bool is_standalone = controller_reference(job).is_null();
  if (is("Complete") || api::bool_at(job, {"spec", "suspend"})) return;
  if (is("Failed") && is_standalone)
    to.problems.push_back(name + " has failed");
  else if (is("Failed"))
    to.failures.insert(name + " has failed");
  else if (api::int_at(job, {"status", "ready"}) == 0 && (is_standalone || api::int_at(job, {"status", "failed"}) > 0))
    to.problems.push_back(name + " is not complete and has no ready pod");
}

bool has_crashed(const json::value& container_status) {
  constexpr std::int64_t killed = 137;
  const auto& last = api::object_or_empty(container_status, {"lastState", "terminated"});
  return !last.empty() &&
         (api::int_at(last, {"exitCode"}) != killed || api::string_at(last, {"reason"}) == "OOMKilled");
}

std::int64_t time_until_crash_ms(const json::value& container_status) {
  if (!has_crashed(container_status)) return 0;
  const auto& last = api::object_or_empty(container_status, {"lastState", "terminated"});
  const auto started = api::parse_time(api::string_at(last, {"startedAt"}));
  const auto finished = api::parse_time(api::string_at(last, {"finishedAt"}));
  if (!started || !finished) return 0;
  return std::chrono::duration_cast<std::chrono::milliseconds>(*finished - *started).count();
}

app_state::pod_state summarize_pod(const json::object& pod) {
  app_state::pod_state out{.name = "Pod " + qualified_name(pod),
                           .is_ready = api::is_pod_ready(corev1::pod(pod)),
                           .is_terminating = api::find(pod, {"metadata", "deletionTimestamp"}) != nullptr};
  for (const auto& each : container_statuses(pod)) {
    out.restarts += api::int_at(each, {"restartCount"});
    out.has_crashed = out.has_crashed || has_crashed(each);
    out.crashed_after_ms = std::max(out.crashed_after_ms, time_until_crash_ms(each));
  }
  for (const auto container : api::init_and_regular_containers(corev1::pod(pod).spec())) {
    const auto field = [&](std::string_view probe, std::string_view name) {
      return std::min<std::int64_t>(api::int_at(container.document(), {probe, name}), 86'400);
    };
    out.probe_delay_ms = std::max(out.probe_delay_ms, 1000 * field("livenessProbe", "initialDelaySeconds"));
    for (const auto* probe : {"livenessProbe", "readinessProbe"}) {
      const auto timeout = field(probe, "timeoutSeconds"), period = std::max(field(probe, "periodSeconds"), timeout);
      out.probe_failure_ms =
          std::max(out.probe_failure_ms, 1000 * (period * field(probe, "failureThreshold") + timeout));
    }
  }
  return out;
}

std::string waiting_reason(const json::object& pod) {
  for (const auto& each : container_statuses(pod))
    if (const auto reason = api::string_at(each, {"state", "waiting", "reason"}); !reason.empty())
      return fmt::format(" ({})", reason);
  return {};
}

void add_pod(app_state& to, const json::object& pod) {
  const auto& owner = controller_reference(pod);
  const auto owner_kind = api::string_at(owner, {"kind"});
  auto summary = summarize_pod(pod);
  const bool runs_once = api::string_at(pod, {"spec", "restartPolicy"}, "Always") != "Always";
  const bool has_workload = owner_kind == "Job" || owner_kind == "StatefulSet" || owner_kind == "DaemonSet" ||
                            api::find(pod, {"metadata", "labels", "pod-template-hash"});
  const bool is_terminal = api::is_terminal(corev1::pod(pod));
  if (owner.is_null()) {
    // `kubectl run --rm -i`, which checks may use, sets this field.
    for (const auto& container : api::list_at(pod, {"spec", "containers"}))
      if (api::bool_at(container, {"stdinOnce"})) return;
    to.replicas[summary.name] = is_terminal ? 0 : 1;
    if (api::string_at(pod, {"status", "phase"}) == "Failed") to.failures.insert(summary.name + " has failed");
  } else if (!has_workload && !runs_once && !is_terminal) {
    ++to.replicas[fmt::format("{} {}/{}", owner_kind, api::string_at(pod, {"metadata", "namespace"}),
                              api::string_at(owner, {"name"}))];
  }
  if (is_terminal || (runs_once && summary.restarts == 0)) return;
  summary.runs_once = runs_once;
  to.pods[std::string(api::string_at(pod, {"metadata", "uid"}))] = summary;
  if (summary.is_terminating)
    to.problems.push_back(summary.name + " is still terminating");
  else if (!summary.is_ready)
    to.problems.push_back(fmt::format("{} is not ready{}", summary.name, waiting_reason(pod)));
}

void add_service(app_state& to, const json::object& service, const object_list& pods) {
  const auto selector = api::label_selector::from_map(api::object_or_empty(service, {"spec", "selector"}));
  if (selector.selects_everything()) return;
  to.service_has_pods[qualified_name(service)] = std::ranges::any_of(pods, [&](const auto& pod) {
    return api::string_at(pod, {"metadata", "namespace"}) == api::string_at(service, {"metadata", "namespace"}) &&
           selector.matches(api::object_or_empty(pod, {"metadata", "labels"}));
  });
}

bool is_workload_name(std::string_view name) {
  return name.starts_with("Deployment ") || name.starts_with("StatefulSet ") || name.starts_with("DaemonSet ");
}

} // namespace

std::string qualified_name(const json::object& object) {
  return fmt::format("{}/{}", api::string_at(object, {"metadata", "namespace"}),
                     api::string_at(object, {"metadata", "name"}));
}

const json::value& controller_reference(const json::object& object) {
  static const json::value none;
  for (const auto& each : api::list_at(object, {"metadata", "ownerReferences"}))
    if (api::bool_at(each, {"controller"})) return each;
  return none;
}

json::array container_statuses(const json::object& pod) {
  auto out = api::list_at(pod, {"status", "initContainerStatuses"});
  const auto& regular = api::list_at(pod, {"status", "containerStatuses"});
  out.insert(out.end(), regular.begin(), regular.end());
  return out;
}

app_state state_of(const app_objects& objects) {
  app_state out;
  for (const auto& each : objects.deployments)
    add_workload(out, "Deployment", each);
  for (const auto& each : objects.stateful_sets)
    add_workload(out, "StatefulSet", each);
  for (const auto& each : objects.daemon_sets)
    add_workload(out, "DaemonSet", each);
  for (const auto& each : objects.jobs)
    add_job(out, each);
  for (const auto& each : objects.pods)
    add_pod(out, each);
  for (const auto& each : objects.services)
    add_service(out, each, objects.pods);
  return out;
}

std::string state_problems(const app_state& before, const app_state& now) {
  std::vector<std::string> out;
  for (const auto& [name, replicas] : before.replicas) {
    const auto found = now.replicas.find(name);
    const auto left = found == now.replicas.end() ? 0 : found->second;
    if (name.starts_with("Pod ")) {
      if (replicas > 0 && found == now.replicas.end()) out.push_back(name + " was deleted, and has no controller");
    } else if (!is_workload_name(name)) {
      if (left < replicas) out.push_back(fmt::format("{} has {} of its {} pods left", name, left, replicas));
    } else if (found == now.replicas.end()) {
      out.push_back(name + " was deleted");
    } else if (replicas > 0 && left == 0) {
      out.push_back(name + " was scaled to zero");
    }
  }
  out.insert(out.end(), now.problems.begin(), now.problems.end());
  std::ranges::set_difference(now.failures, before.failures, std::back_inserter(out));
  for (const auto& [name, has_pods] : now.service_has_pods)
    if (!has_pods && before.service_has_pods.contains(name) && before.service_has_pods.at(name))
      out.push_back(fmt::format("Service {} selects no pod", name));
  return abridged_list(std::move(out));
}

std::string pod_changes(const app_state& before, const app_state& now) {
  std::vector<std::string> out;
  for (const auto& [uid, pod] : now.pods) {
    const auto old = before.pods.find(uid);
    const auto restarts = pod.restarts - (old == before.pods.end() ? 0 : old->second.restarts);
    if (restarts > 0)
      out.push_back(
          fmt::format("{} restarted {}", pod.name, restarts == 1 ? "once" : fmt::format("{} times", restarts)));
    else if (old == before.pods.end())
      out.push_back(pod.name + " is new");
  }
  std::ranges::sort(out);
  return abridged_list(std::move(out));
}

std::int64_t settle_time_ms(const app_state& before, const app_state& now, std::optional<std::uint64_t> configured_ms) {
  constexpr std::int64_t status_delay_ms = 3'000;
  std::int64_t derived = 0;
  for (const auto& [uid, pod] : now.pods) {
    const auto old = before.pods.find(uid);
    const auto starts = old == before.pods.end() ? pod.restarts + 1 : pod.restarts - old->second.restarts;
    // A container in a slow crash loop is ready most of the time, so it must outlive its predecessor.
    if (starts > 1) derived = std::max(derived, 2 * pod.crashed_after_ms);
    if (configured_ms) continue;
    const auto detection_ms = pod.probe_failure_ms + status_delay_ms;
    derived = std::max(derived, starts > 0 ? std::max(new_container_settle_ms, pod.probe_delay_ms + detection_ms)
                                           : detection_ms);
  }
  return std::max(static_cast<std::int64_t>(configured_ms.value_or(default_settle_ms)),
                  std::min(derived, derived_settle_ms_max));
}

std::string late_probe_warning(const app_state& state, std::int64_t settled_ms) {
  for (const auto& [uid, pod] : state.pods)
    if (const auto needed_ms = pod.probe_delay_ms + pod.probe_failure_ms;
        needed_ms > std::max(settled_ms, derived_settle_ms_max))
      return fmt::format(
          "Warning: the probes of {} need up to {} s to fail; set 'settle' higher than that to test them", pod.name,
          needed_ms / 1000);
  return {};
}

namespace {

/// A healthy pod may be unready for this long, and a pod in a crash loop may be ready for this long.
constexpr std::int64_t pod_transition_ms = 10'000;
constexpr std::size_t removed_pods_max = 10'000;

} // namespace

void workload_history::pod_record::update(const app_state::pod_state& now, std::int64_t at_ms) {
  const bool crashed = now.has_crashed && (now.restarts > state.restarts || !state.has_crashed);
  if (crashed) ++crashes;
  if (crashed || !now.is_ready) {
    if (failing_since_ms < 0) failing_since_ms = at_ms;
    last_failure_ms = at_ms;
  } else if (crashes == 0 || at_ms - last_failure_ms > pod_transition_ms) {
    failing_since_ms = -1;
    crashes = 0;
  }
  was_ready = was_ready || now.is_ready;
  state = now;
}

void workload_history::observe(const app_state& state, std::int64_t at_ms) {
  if (!earlier_failures_) earlier_failures_ = state.failures;
  auto problems = state.problems;
  std::ranges::set_difference(state.failures, earlier_failures_.value(), std::back_inserter(problems));
  for (const auto& each : problems)
    if (job_failure_.empty() && each.starts_with("Job ") && each.ends_with(" has failed")) job_failure_ = each;

  std::map<std::string, pod_record> current;
  for (const auto& [uid, pod] : state.pods) {
    if (pod.is_terminating || pod.runs_once) continue;
    current.insert(pods_.extract(uid));
    current.try_emplace(uid, pod_record{.state = pod}).first->second.update(pod, at_ms);
  }
  for (const auto& [uid, pod] : pods_)
    if ((!pod.state.is_ready || pod.crashes > 1) && removed_.size() < removed_pods_max)
      removed_.emplace_back(pod).removed_ms = at_ms;
  pods_ = std::move(current);
}

std::vector<std::string> workload_history::hidden_failures(const std::vector<event>& events) const {
  std::vector<std::string> out;
  for (const auto& pod : removed_) {
    const event *cause = nullptr, *removal = nullptr;
    for (const auto& each : events) {
      const bool removes_pods = each.fault == "delete" || each.fault == "drain" || each.fault == "command";
      if (each.from_ms <= pod.failing_since_ms && !each.fault.starts_with("cpu")) cause = &each;
      if (each.from_ms > pod.failing_since_ms && each.from_ms <= pod.removed_ms && removes_pods) removal = &each;
    }
    // A scenario may roll out a broken version on purpose, and then undo that.
    if (!removal || (cause && cause->fault == "command" && !pod.was_ready)) continue;
    const auto time_to_recover_ms = removal->from_ms - std::max(pod.failing_since_ms, cause ? cause->to_ms : 0);
    if (time_to_recover_ms > (pod.crashes > 0 ? 0 : pod_transition_ms))
      out.push_back(fmt::format("{} was {} from {} until it was removed after [{}], so it may never have recovered; "
                                "run the scenario without that fault, or start it later",
                                pod.state.name, pod.crashes > 0 ? "crashing" : "not ready",
                                seconds_text(pod.failing_since_ms), removal->text()));
  }
  return out;
}

} // namespace troupe::policies::chaos::app
