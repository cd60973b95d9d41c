#include "policies/api/devices/claim.hpp"
#include "policies/api/pod.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The kubelet also resets its back-off after this time.
constexpr auto restarts_matter_for = std::chrono::minutes(10);

/// "3 (Error): disk full": exit code, reason, and what the container or its runtime left to say, in one line.
std::string ending(corev1::container_state_terminated terminated) {
  constexpr std::size_t shown_max = 300;
  std::string text(text::first_bytes(terminated.message(), shown_max));
  std::replace(text.begin(), text.end(), '\n', ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  auto reason = terminated.reason();
  return fmt::format("{}{}{}{}", terminated.exit_code(), reason.empty() ? "" : fmt::format(" ({})", reason),
                     text.empty() ? "" : ": ", text);
}

/// Returns the container's setting that may have caused the exit, such as "; its memory limit is 32Mi".
std::string related_setting(corev1::pod pod, std::string_view name, corev1::container_state_terminated terminated) {
  for (const auto container : api::init_and_regular_containers(pod.spec())) {
    if (container.name() != name) continue;
    const auto limit = api::string_at(container.document(), {"resources", "limits", "memory"});
    if (terminated.reason() == "OOMKilled" && !limit.empty()) return fmt::format("; its memory limit is {}", limit);
    const auto says = [&](const std::string& part) {
      return terminated.message().find(part) != std::string_view::npos;
    };
    for (const auto mount : container.volume_mounts()) {
      if (terminated.reason() != "StartError" || !says(fmt::format("\"{}/", mount.mount_path()))) continue;
      return says("permission denied")
                 ? fmt::format("; the file in the volume {} is not executable", mount.name())
                 : fmt::format("; the volume {} hides the image's files in {}", mount.name(), mount.mount_path());
    }
  }
  return {};
}

bool waits_for_image(corev1::container_status status) {
  return status.state().waiting().reason() == "ErrImagePull" || status.state().waiting().reason() == "ImagePullBackOff";
}

/// Reports the probe, if one made the kubelet stop the container's last run.
void check_probe_kill(findings& out, corev1::container_status status) {
  const auto last = status.last_state().terminated();
  auto started = last.started_at().value_or(api::time_point());
  // Repeated events are rate limited, so the latest kill may have none.
  if (last.exit_code() > 128 && last.reason() == "Error") started = std::min(started, out.now - restarts_matter_for);
  const auto path = fmt::format("{{{}}}", status.name());
  const auto in_last_run = [&](std::string_view code, std::string_view part) {
    return std::ranges::find_if(out.subject.events, [&](corev1::event event) {
      return event.reason() == code && event.involved_object().field_path().ends_with(path) &&
             last_seen(event) >= started && event.message().find(part) != std::string_view::npos;
    });
  };
  for (const auto& [killing, failure] :
       {std::pair{"failed liveness probe", "Liveness probe"}, std::pair{"failed startup probe", "Startup probe"}}) {
    const auto kill = in_last_run("Killing", killing), cause = in_last_run("Unhealthy", failure);
    if (kill == out.subject.events.end()) continue;
    const corev1::event event = cause == out.subject.events.end() ? *kill : *cause;
    out.add("KilledByProbe", fmt::format("container {}: {}", status.name(), event.message()),
            log_source{std::string(status.name()), true});
  }
}

/// Returns whether the container's state explains why the pod is not ready.
bool check_container(findings& out, corev1::container_status status) {
  const std::string name(status.name());
  const auto waiting = status.state().waiting();
  const auto current = status.state().terminated(), last = status.last_state().terminated();
  if (waiting.reason() == "PodInitializing") return false;
  const auto exit_text = [&](auto ended) { return ending(ended) + related_setting(out.subject.object, name, ended); };
  if (!waiting.reason().empty()) {
    // The kubelet's message about a crash loop only repeats the names.
    const auto state = waiting.reason() == "CrashLoopBackOff" && last
                           ? "waiting to restart"
                           : or_default(waiting.message(), "waiting to start");
    out.add(waiting.reason(),
            fmt::format("container {}: {}{}", name, state, last ? "; it exited with " + exit_text(last) : ""),
            last ? std::optional(log_source{name, true}) : std::nullopt);
    if (last) check_probe_kill(out, status);
    return true;
  }
  if (current.exit_code() != 0) {
    out.add(or_default(current.reason(), "Error"), fmt::format("container {} exited with {}", name, exit_text(current)),
            log_source{name});
    check_probe_kill(out, status);
    return true;
  }
  // One restart is what a reboot of the node leaves behind.
  const bool repeats = status.restart_count() > 1 || last.reason() == "OOMKilled";
  const bool completed_init = current && status.ready();
  if (last && repeats && !completed_init && last.finished_at() >= out.now - restarts_matter_for) {
    out.add("Restarting",
            fmt::format("container {} has a restart count of {}; it exited with {}", name, status.restart_count(),
                        exit_text(last)),
            log_source{name, true});
    check_probe_kill(out, status);
  }
  return false;
}

/// A pod that runs to completion never ends if a helper is an ordinary container.
void check_lingering(findings& out) {
  const corev1::pod pod = out.subject.object;
  const auto statuses = pod.status().container_statuses();
  const auto finished = statuses.find_if([](auto each) { return each.state().terminated().reason() == "Completed"; });
  const auto running = statuses.find_if([](auto each) { return bool(each.state().running()); });
  if (pod.spec().restart_policy() != "Always" && finished && running)
    out.add("ContainerStillRunning",
            fmt::format("container {} has completed, but {} is still running", finished.name(), running.name()));
}

void check_scheduling(findings& out) {
  const corev1::pod pod = out.subject.object;
  const bool attempted = out.add_condition("PodScheduled", "False");
  bool waits_for_claim = false;
  for (const auto& entry : dra::claims_of(pod)) {
    if (!entry.claim.empty()) continue;
    out.add("ClaimNotCreated", fmt::format("its ResourceClaim {} has not been created from the template {}", entry.name,
                                           entry.from_template));
    waits_for_claim = true;
  }
  if (waits_for_claim)
    out.add_warning();
  else if (!attempted)
    out.add("NotScheduled", fmt::format("its scheduler, {}, has not processed it yet",
                                        or_default(pod.spec().scheduler_name(), "default-scheduler")));
}

} // namespace

void check_pod(findings& out) {
  const corev1::pod pod = out.subject.object;
  const auto status = pod.status();
  if (status.phase() == "Succeeded") return;
  const auto node = pod.spec().node_name();
  const bool ready = api::is_pod_ready(pod);
  if (node.empty() && !ready) return check_scheduling(out);
  if (!node.empty() && !out.subject.unreadable.contains("nodes")) {
    if (out.subject.node.empty())
      out.add("NodeGone", fmt::format("the node {} does not exist", node));
    else if (!api::is_node_ready(out.subject.node))
      out.add("NodeNotReady", fmt::format("the node {} is not ready", node));
  }
  bool explained = false;
  for (const auto list : {status.init_container_statuses(), status.container_statuses()})
    for (const auto container : list)
      explained = check_container(out, container) || explained;
  check_config(out);
  if (ready) return;
  if (status.phase() == "Failed" && (!explained || !status.reason().empty()))
    out.add(or_default(status.reason(), "Failed"), std::string(status.message()));
  if (!explained && !out.add_condition("Initialized", "False")) out.add_condition("ContainersReady", "False");
  if (api::is_condition_true(status.conditions(), "ContainersReady")) out.add_condition("Ready", "False");
  for (const auto container : status.init_container_statuses())
    if (container.state().running() && !container.ready() &&
        !api::is_condition_true(status.conditions(), "Initialized"))
      out.add("InitContainerRunning", fmt::format("init container {} has not finished", container.name()),
              log_source{std::string(container.name())});
  check_lingering(out);
  for (const corev1::event event : out.subject.events)
    if (event.reason() == "FailedToRetrieveImagePullSecret" &&
        std::ranges::any_of(status.container_statuses(), waits_for_image))
      out.add(event.reason(), std::string(event.message()));
  std::vector<std::string_view> outdated{"FailedScheduling", "FailedToRetrieveImagePullSecret"};
  if (pod.deleting()) outdated.emplace_back("Unhealthy");
  out.add_warning(outdated);
}

} // namespace troupe::policies::inspection
