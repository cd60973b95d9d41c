#include "policies/kubelet/pod/pod_status.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/resource_amounts.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/pod/preemption.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unordered_map>

namespace troupe::policies::node {

namespace {

/// An image can use IDs above the API's limit, for which the API server would reject the whole status.
bool is_reportable_user(const api::json::object& user) {
  const auto is_valid = [](std::int64_t id) { return validation::is_user_id(id).empty(); };
  const api::list_view<std::int64_t> groups(api::find(user, {"linux", "supplementalGroups"}));
  for (const auto id : groups)
    if (!is_valid(id)) return false;
  return is_valid(api::int_at(user, {"linux", "uid"})) && is_valid(api::int_at(user, {"linux", "gid"}));
}

/// "containerd://abc" of the container "abc".
std::string full_id(std::string_view runtime, std::string_view id) { return fmt::format("{}://{}", runtime, id); }

std::string_view short_id(std::string_view full) {
  auto end = full.find("://");
  return end == std::string_view::npos ? full : full.substr(end + 3);
}

void set_terminated(corev1::container_state_editor state, const container_run& run, std::string_view runtime) {
  // Kubernetes shows a zero time as null.
  const api::json::object without_times{{"startedAt", nullptr}, {"finishedAt", nullptr}};
  const auto out = state.set_terminated(without_times).terminated();
  out.set_exit_code(run.exit_code);
  out.set_reason(!run.reason.empty() ? run.reason : run.exit_code == 0 ? "Completed" : "Error");
  if (!run.message.empty()) out.set_message(run.message);
  if (run.started != api::time_point{}) out.set_started_at(run.started);
  if (run.finished != api::time_point{}) out.set_finished_at(run.finished);
  if (!run.id.empty()) out.set_container_id(full_id(runtime, run.id));
}

std::string_view default_waiting(corev1::pod pod, container_kind kind) {
  const bool has_init = !pod.spec().init_containers().empty();
  return has_init && kind != container_kind::ephemeral ? "PodInitializing" : "ContainerCreating";
}

void add_volume_mounts(corev1::container_status_editor status, corev1::container container) {
  for (auto mount : container.volume_mounts()) {
    const auto entry = status.add_to_volume_mounts();
    entry.set_name(mount.name()).set_mount_path(mount.mount_path());
    if (!mount.read_only()) continue;
    const bool recursive = mount.recursive_read_only().value_or("Disabled") != "Disabled";
    entry.set_read_only(true).set_recursive_read_only(recursive ? "Enabled" : "Disabled");
  }
}

/// Of a pod that the node refused nothing was tried: clients shall see the reason, not containers that wait.
bool was_refused(const pod_record& record) {
  return !record.reason.empty() && record.sandbox_attempts == 0 &&
         std::none_of(record.containers.begin(), record.containers.end(), [](auto& c) { return c.second.current; });
}

void set_container_statuses(corev1::pod pod, const pod_record& record, corev1::pod_status_editor status) {
  status.clear_init_container_statuses().clear_container_statuses().clear_ephemeral_container_statuses();
  if (was_refused(record)) return;
  api::json::array init, apps, ephemeral;
  auto containers = containers_of(pod);
  // Init containers come first, and keep their order.
  const auto first_app = containers.begin() + static_cast<std::ptrdiff_t>(pod.spec().init_containers().size());
  std::ranges::sort(first_app, containers.end(), {}, &container_ref::name);
  for (auto& c : containers) {
    auto& list = c.kind == container_kind::app ? apps : c.kind == container_kind::ephemeral ? ephemeral : init;
    list.push_back(container_status(pod, c, record.of(c.name()), record.runtime));
  }
  if (!init.empty()) status.set_init_container_statuses(init);
  if (!apps.empty()) status.set_container_statuses(apps);
  if (!ephemeral.empty()) status.set_ephemeral_container_statuses(ephemeral);
}

} // namespace

api::json::object container_status(corev1::pod pod, const container_ref& container, const container_record& r,
                                   std::string_view runtime) {
  api::json::object s{{"name", container.name()}};
  const corev1::container_status_editor out(s);
  const container_run* shown = r.current ? &*r.current : nullptr;
  // A container that could not start and will not be restarted has nothing to wait for.
  const bool gave_up =
      r.waiting_reason == "RunContainerError" && r.exited() && !restarts(pod, container, r.current.value());
  const bool waits = !r.waiting_reason.empty() && !gave_up;
  if (r.running() && !r.hooked) {
    out.state().running().set_started_at(r.current.value().started);
  } else if (waits) {
    out.state().waiting().set_reason(r.waiting_reason);
    if (!r.waiting_message.empty()) out.state().waiting().set_message(r.waiting_message);
  } else if (r.exited()) {
    set_terminated(out.state(), r.current.value(), runtime);
  } else {
    out.state().waiting().set_reason(default_waiting(pod, container.kind));
  }
  const auto last_state = out.last_state();
  if (r.exited() && waits)
    set_terminated(last_state, r.current.value(), runtime);
  else if (r.previous)
    set_terminated(last_state, *r.previous, runtime);
  if (shown && shown->state == run_state::created && r.previous) shown = &*r.previous;
  const bool is_init = container.kind == container_kind::init;
  const bool ready = is_init ? r.exited() && r.current.value().exit_code == 0 : r.running() && r.ready;
  out.set_ready(ready).set_restart_count(r.current ? r.current->attempt : 0);
  out.set_image(container.spec.image()).set_image_id(shown ? shown->image_id : std::string());
  if (shown && !shown->id.empty()) out.set_container_id(full_id(runtime, shown->id));
  out.set_started(r.running() && r.started);
  if (r.resources && container.kind != container_kind::ephemeral) {
    const corev1::resource_requirements resources(*r.resources);
    if (!resources.requests().empty()) out.set_allocated_resources(resources.requests());
    out.set_resources(resources);
  }
  if (shown && !shown->user.empty() && is_reportable_user(shown->user)) out.set_user(shown->user);
  if (const auto signal = container.spec.lifecycle().stop_signal(); signal && shown) out.set_stop_signal(*signal);
  if (!r.device_health.empty()) out.set_allocated_resources_status(r.device_health);
  add_volume_mounts(out, container.spec);
  return s;
}

namespace {

/// The number of containers, in the order of `containers_of`, that the pod may have tried to start.
std::size_t containers_reached(const std::vector<container_ref>& all, const pod_record& record) {
  std::size_t reached = 1;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto& run = record.of(all[i].name()).current;
    if (!run || all[i].kind == container_kind::ephemeral) continue;
    const bool succeeded = run->state == run_state::exited && run->exit_code == 0;
    const bool last_init = i + 1 < all.size() && all[i + 1].kind == container_kind::app;
    reached = i + (succeeded && last_init ? 2 : 1);
  }
  return reached > all.size() || all[reached - 1].kind == container_kind::app ? all.size() : reached;
}

/// In a pod that is over, only the containers behind an unfinished init container still wait.
pod_record ended_record(corev1::pod pod, pod_record record) {
  const auto all = containers_of(pod);
  const auto reached = containers_reached(all, record);
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto& r = record.containers[std::string(all[i].name())];
    r.waiting_reason.clear();
    if (r.exited() || (i >= reached && all[i].kind != container_kind::ephemeral)) continue;
    container_run lost;
    if (r.current) lost.attempt = r.current->attempt;
    lost.mark_lost();
    r.current = lost;
  }
  return record;
}

} // namespace

api::json::object pod_status(corev1::pod pod, const pod_record& present, api::time_point now) {
  api::json::object s = pod.status().document();
  auto phase = pod_phase(pod, present);
  bool over = present.ending && (phase == "Succeeded" || phase == "Failed");
  auto without_waiters = over ? ended_record(pod, present) : pod_record{};
  auto& record = over ? without_waiters : present;
  const corev1::pod_status_editor out(s);
  if (pod.generation() > 0) out.set_observed_generation(pod.generation());
  out.set_phase(phase).set_conditions(pod_conditions(pod, record, phase, now));
  out.clear_reason().clear_message().clear_host_ip();
  if (!record.reason.empty()) out.set_reason(record.reason);
  if (!record.message.empty()) out.set_message(record.message);
  if (!record.host_ips.empty()) out.set_host_ip(record.host_ips.front()).clear_host_ips();
  for (auto& ip : record.host_ips)
    out.add_to_host_ips().set_ip(ip);
  // A pod that ended keeps the address that it had.
  const bool has_node_ips = record.ips.empty() && pod.spec().host_network() && !was_refused(record);
  const auto& ips = has_node_ips ? record.host_ips : record.ips;
  if (!ips.empty()) out.set_pod_ip(ips.front()).clear_pod_ips();
  for (auto& ip : ips)
    out.add_to_pod_ips().set_ip(ip);
  if (record.start_time != api::time_point{}) out.set_start_time(record.start_time);
  set_container_statuses(pod, record, out);
  const auto whole = record.resources ? corev1::resource_requirements(*record.resources) : pod.spec().resources();
  if (!whole.document().empty()) out.set_resources(whole);
  const auto allocated = whole.requests().empty() ? allocated_requests(pod, record) : whole.requests().document();
  if (!allocated.empty()) s["allocatedResources"] = allocated;
  out.set_qos_class(qos_text(qos_of(pod)));
  // Messages come from logs and tools. The status must equal the stored one, or it would be written again and again.
  api::replace_invalid_utf8(s);
  return s;
}

namespace {

container_run run_from(corev1::container_state_terminated t, std::uint32_t attempt) {
  container_run run;
  run.state = run_state::exited;
  run.attempt = attempt;
  run.exit_code = static_cast<std::int32_t>(t.exit_code());
  run.reason = t.reason();
  run.message = t.message();
  run.started = t.started_at().value_or(api::time_point{});
  run.finished = t.finished_at().value_or(api::time_point{});
  run.id = short_id(t.container_id());
  return run;
}

} // namespace

pod_record record_of(corev1::pod pod) {
  pod_record record;
  record.start_time = pod.status().start_time().value_or(api::time_point{});
  if (pod.status().phase() == "Failed") {
    record.reason = pod.status().reason();
    record.message = pod.status().message();
  }
  if (auto ip = pod.status().pod_ip(); !ip.empty()) record.ips.emplace_back(ip);
  const auto status = pod.status();
  // Earlier versions did not report pod-level resources. Without a newer generation, those of the spec are in effect.
  const auto whole = status.resources() || status.observed_generation() < pod.generation() ? status.resources()
                                                                                           : pod.spec().resources();
  if (!status.container_statuses().empty()) record.resources = whole.document();
  for (auto list :
       {status.init_container_statuses(), status.container_statuses(), status.ephemeral_container_statuses()})
    for (auto each : list) {
      auto& r = record.containers[std::string(each.name())];
      const auto attempt = static_cast<std::uint32_t>(std::max<std::int64_t>(0, each.restart_count()));
      auto before = each.last_state().terminated();
      if (const auto ended = each.state().terminated()) {
        r.current = run_from(ended, attempt);
      } else if (each.state().running()) {
        r.current = container_run{.id = std::string(short_id(each.container_id())), .attempt = attempt};
        r.current->mark_lost();
      } else if (before) {
        r.current = run_from(std::exchange(before, {}), attempt);
      }
      if (each.resources()) r.resources = each.resources().document();
      r.device_health = each.allocated_resources_status().document();
      r.pod_resources = whole.document();
      if (r.current) r.current->image_id = each.image_id();
      if (r.current) r.current->user = each.user().document();
      if (before && attempt > 0) r.previous = run_from(before, attempt - 1);
    }
  return record;
}

namespace {

/// Copies only the fields that the total depends on.
api::json::array with_applied_resources(api::list_view<corev1::container> containers, const pod_record& record) {
  api::json::array out;
  for (const auto container : containers) {
    const auto& applied = record.of(container.name()).resources;
    api::json::object copy{{"resources", applied ? *applied : container.resources().document()}};
    if (const auto* policy = container.document().if_contains("restartPolicy")) copy["restartPolicy"] = *policy;
    out.push_back(std::move(copy));
  }
  return out;
}

} // namespace

api::json::object allocated_requests(corev1::pod pod, const pod_record& record) {
  const api::json::object spec{{"containers", with_applied_resources(pod.spec().containers(), record)},
                               {"initContainers", with_applied_resources(pod.spec().init_containers(), record)},
                               {"overhead", pod.spec().overhead().document()}};
  const auto total = scheduling::pod_requests(corev1::pod_spec(spec), scheduling::missing_requests::count_as_zero);
  api::json::object out;
  const auto add = [&](std::string_view name, std::int64_t amount) {
    // The text must be canonical. If the API server rewrote it, the status would never match.
    using enum api::quantity::format;
    if (amount != 0) out[name] = api::quantity::from_units(amount, amount % 1024 == 0 ? binary_si : decimal_si).text();
  };
  if (total.milli_cpu != 0) out["cpu"] = api::quantity::from_milli(total.milli_cpu).text();
  add("memory", total.memory);
  add("ephemeral-storage", total.ephemeral_storage);
  for (const auto& [name, amount] : total.scalars)
    add(name, amount);
  // A resource that is requested with an amount of zero is listed too.
  for (const auto& container : containers_of(pod))
    for (const auto& request : container.spec.resources().requests().document())
      if (request.value() == "0") out.emplace(request.key(), "0");
  return out;
}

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
      n.succeeded += r.waiting_reason.empty() && r.current.value().exit_code == 0;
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
      if (c.kind == container_kind::init && r.exited() && r.current.value().exit_code != 0 &&
          !restarts(pod, c, r.current.value()))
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
  for (auto& c : own)
    out.push_back(document(pod, c, now));
  for (auto c : pod.status().conditions()) {
    auto type = c.type();
    if (type != pending && type != in_progress &&
        std::none_of(own.begin(), own.end(), [&](auto& o) { return o.type == type; }))
      out.push_back(c.document());
  }
  return out;
}

} // namespace troupe::policies::node
