#include "policies/kubelet/pod/pod_status.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/kubelet/pod/allocated_requests.hpp"
#include "policies/kubelet/pod/pod_phase.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>
#include <fmt/format.h>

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
  const bool gave_up = r.waiting_reason == "RunContainerError" && r.exited() && !restarts(pod, container, *r.current);
  const bool waits = !r.waiting_reason.empty() && !gave_up;
  if (r.running() && !r.hooked) {
    out.state().running().set_started_at(r.current->started);
  } else if (waits) {
    out.state().waiting().set_reason(r.waiting_reason);
    if (!r.waiting_message.empty()) out.state().waiting().set_message(r.waiting_message);
  } else if (r.exited()) {
    set_terminated(out.state(), *r.current, runtime);
  } else {
    out.state().waiting().set_reason(default_waiting(pod, container.kind));
  }
  const auto last_state = out.last_state();
  if (r.exited() && waits)
    set_terminated(last_state, *r.current, runtime);
  else if (r.previous)
    set_terminated(last_state, *r.previous, runtime);
  if (shown && shown->state == run_state::created && r.previous) shown = &*r.previous;
  const bool is_init = container.kind == container_kind::init;
  const bool ready = is_init ? r.exited() && r.current->exit_code == 0 : r.running() && r.ready;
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

} // namespace troupe::policies::node
