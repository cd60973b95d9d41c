#include "tools/bench/pod_phases.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <string_view>

namespace troupe::tools::bench {

pod_phases phases_of(const api::json::object& document) {
  const corev1::pod pod = document;
  pod_phases out;
  out.scheduled = !pod.spec().node_name().empty();
  out.running = pod.status().phase() == "Running";
  out.ready = api::is_pod_ready(pod);
  out.over = api::is_terminal(pod);
  if (const auto scheduled = api::find_condition(pod.status().conditions(), "PodScheduled");
      scheduled.status() == "False")
    out.problem = fmt::format("{}: {}", scheduled.reason(), scheduled.message());
  constexpr std::array<std::string_view, 6> hopeless{
      "ErrImagePull",     "ImagePullBackOff",           "ErrImageNeverPull",
      "InvalidImageName", "CreateContainerConfigError", "CrashLoopBackOff"};
  for (const auto container : pod.status().container_statuses()) {
    const auto waiting = container.state().waiting();
    if (std::ranges::find(hopeless, waiting.reason()) == hopeless.end()) continue;
    out.over = true;
    out.problem = fmt::format("{}: {}", waiting.reason(), waiting.message());
  }
  return out;
}

} // namespace troupe::tools::bench
