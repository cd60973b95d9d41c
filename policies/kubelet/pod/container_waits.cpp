#include "policies/kubelet/pod/container_waits.hpp"
#include "policies/framework/load/pod_delays.hpp"

namespace troupe::policies::node {

namespace {

std::string_view awaited_step(corev1::pod pod, const std::string& name, const container_record& state) {
  namespace steps = inspection::pod_steps;
  const auto container = container_named(pod, name);
  if (container.kind == container_kind::init) return steps::init;
  if (state.hooked) return steps::post_start;
  if (!state.started && container.spec.startup_probe()) return steps::startup;
  if (!state.ready && container.spec.readiness_probe()) return steps::readiness;
  return {};
}

} // namespace

std::set<container_wait_reason> container_waits(corev1::pod pod, const pod_record& record) {
  std::set<container_wait_reason> out;
  if (record.ending) return out;
  for (const auto& [name, state] : record.containers) {
    if (!state.running()) continue;
    if (const auto step = awaited_step(pod, name, state); !step.empty())
      out.insert({name, state.current.value().id, step});
  }
  return out;
}

} // namespace troupe::policies::node
