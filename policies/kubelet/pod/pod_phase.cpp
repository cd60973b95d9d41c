#include "policies/kubelet/pod/pod_phase.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/pod/preemption.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include "policies/kubelet/pod/restart_all.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unordered_map>

namespace troupe::policies::node {

namespace {

/// Counts of app containers by what their status shows.
struct app_counts {
  int waiting = 0, running = 0, stopped = 0, succeeded = 0;
};

app_counts count_apps(const std::vector<container_ref>& all, const pod_record& record) {
  app_counts n;
  for (auto& c : all) {
    if (c.kind != container_kind::app) continue;
    auto& r = record.of(c.name());
    if (r.running() && !r.hooked) {
      ++n.running;
    } else if (r.exited()) {
      ++n.stopped;
      n.succeeded += r.waiting_reason.empty() && r.current->exit_code == 0;
    } else if (r.previous) {
      ++n.stopped;
    } else {
      ++n.waiting;
    }
  }
  return n;
}

bool anything_runs(const pod_record& record) {
  return std::any_of(record.containers.begin(), record.containers.end(), [](auto& c) { return c.second.running(); });
}

struct condition {
  std::string_view type;
  bool truth;
  std::string reason, message;
};

std::vector<std::string_view> names_where(corev1::pod pod, const pod_record& record,
                                          bool (*wanted)(const container_ref&, const container_record&)) {
  std::vector<std::string_view> out;
  for (auto& c : containers_of(pod))
    if (wanted(c, record.of(c.name()))) out.push_back(c.name());
  return out;
}

condition initialized(corev1::pod pod, const pod_record& record, std::string_view phase) {
  if (phase == "Succeeded") return {"Initialized", true, "PodCompleted", ""};
  if (is_initialized(pod, record)) return {"Initialized", true, "", ""};
  // A pod stays initialized when its containers restart or its sandbox is replaced.
  if (api::is_condition_true(pod.status().conditions(), "Initialized")) return {"Initialized", true, "", ""};
  auto open = names_where(pod, record, [](const container_ref& c, const container_record& r) {
    if (c.kind == container_kind::sidecar) return !(r.running() && r.started);
    return c.kind == container_kind::init && !(r.exited() && r.current->exit_code == 0);
  });
  if (open.empty()) return {"Initialized", true, "", ""};
  return {"Initialized", false, "ContainersNotInitialized",
          fmt::format("containers with incomplete status: [{}]", fmt::join(open, " "))};
}

condition containers_ready(corev1::pod pod, const pod_record& record, std::string_view phase) {
  if (phase == "Succeeded") return {"ContainersReady", false, "PodCompleted", ""};
  if (phase == "Failed") return {"ContainersReady", false, "PodFailed", ""};
  auto unready = names_where(pod, record, [](const container_ref& c, const container_record& r) {
    return (c.kind == container_kind::app || c.kind == container_kind::sidecar) && !(r.running() && r.ready);
  });
  if (unready.empty()) return {"ContainersReady", true, "", ""};
  return {"ContainersReady", false, "ContainersNotReady",
          fmt::format("containers with unready status: [{}]", fmt::join(unready, " "))};
}

condition all_restarting(const pod_record& record, std::string_view phase) {
  constexpr const char* type = "AllContainersRestarting";
  if (phase == "Succeeded") return {type, false, "PodCompleted", ""};
  if (phase == "Failed") return {type, false, "PodFailed", ""};
  if (!record.restarting_all) return {type, false, "", ""};
  return {type, true, "RestartAllContainersStarted", "container exited with restart policy rule"};
}

condition ready(corev1::pod pod, const condition& containers) {
  if (!containers.truth) return {"Ready", false, containers.reason, containers.message};
  std::vector<std::string> open;
  std::unordered_map<std::string_view, std::string_view> statuses;
  if (!pod.spec().readiness_gates().empty())
    for (auto each : pod.status().conditions())
      statuses.emplace(each.type(), each.status());
  for (auto gate : pod.spec().readiness_gates()) {
    const auto type = gate.condition_type();
    if (const auto found = statuses.find(type); found == statuses.end())
      open.push_back(fmt::format("corresponding condition of pod readiness gate \"{}\" does not exist.", type));
    else if (found->second != "True")
      open.push_back(
          fmt::format("the status of pod readiness gate \"{}\" is not \"True\", but {}", type, found->second));
  }
  if (open.empty()) return {"Ready", true, "", ""};
  return {"Ready", false, "ReadinessGatesNotReady", fmt::format("{}", fmt::join(open, ", "))};
}

api::json::object document(corev1::pod pod, const condition& c, api::time_point now) {
  std::string_view status = c.truth ? "True" : "False";
  const auto before = api::find_condition(pod.status().conditions(), c.type);
  api::json::object out{{"type", c.type}, {"status", status}, {"lastProbeTime", nullptr}};
  const corev1::pod_condition_editor edit(out);
  if (pod.generation() > 0) edit.set_observed_generation(pod.generation());
  edit.set_last_transition_time(before.status() == status ? before.last_transition_time().value_or(now) : now);
  if (!c.reason.empty()) edit.set_reason(c.reason);
  if (!c.message.empty()) edit.set_message(c.message);
  return out;
}

} // namespace

std::string_view pod_phase(corev1::pod pod, const pod_record& record) {
  if (!record.reason.empty()) return anything_runs(record) ? "Running" : "Failed";
  auto all = containers_of(pod);
  auto apps = count_apps(all, record);
  if (record.ending && !anything_runs(record))
    return apps.waiting == 0 && apps.stopped == apps.succeeded ? "Succeeded" : "Failed";
  bool none_started = apps.running + apps.stopped == 0;
  if (none_started) {
    for (auto& c : all) {
      auto& r = record.of(c.name());
      if (c.kind == container_kind::init && r.exited() && r.current->exit_code != 0 && !restarts(pod, c, *r.current))
        return anything_runs(record) ? "Pending" : "Failed";
    }
    return "Pending";
  }
  if (apps.waiting > 0) return "Pending";
  bool goes_on = std::any_of(all.begin(), all.end(), [&](auto& c) {
    auto& r = record.of(c.name());
    return c.kind == container_kind::app && (r.exited() ? restarts(pod, c, *r.current) : r.previous.has_value());
  });
  if (apps.running > 0 || goes_on || anything_runs(record)) return "Running";
  return apps.stopped == apps.succeeded ? "Succeeded" : "Failed";
}

api::json::array pod_conditions(corev1::pod pod, const pod_record& record, std::string_view phase,
                                api::time_point now) {
  auto containers = containers_ready(pod, record, phase);
  std::vector<condition> own{
    {"PodReadyToStartContainers", record.sandbox_ready, "", ""},
    initialized(pod, record, phase),
    ready(pod, containers),
    containers,
    {"PodScheduled", true, "", ""},
  };
  if (could_restart_all(pod)) own.push_back(all_restarting(record, phase));
  if (record.reason == evicted_reason || record.reason == shutdown_reason || record.reason == preempted_reason)
    own.push_back({"DisruptionTarget", true, "TerminationByKubelet", record.message});
  constexpr std::string_view pending = "PodResizePending", in_progress = "PodResizeInProgress";
  if (!record.resize_reason.empty()) own.push_back({pending, true, record.resize_reason, record.resize_message});
  if (record.resize_reason.empty() && !plan_resize(pod, record).empty())
    own.push_back({in_progress, true, record.resize_error.empty() ? "" : "Error", record.resize_error});
  api::json::array out;
  for (auto& c : own) out.push_back(document(pod, c, now));
  for (auto c : pod.status().conditions()) {
    auto type = c.type();
    if (type != pending && type != in_progress &&
        std::none_of(own.begin(), own.end(), [&](auto& o) { return o.type == type; }))
      out.push_back(c.document());
  }
  return out;
}

} // namespace troupe::policies::node
