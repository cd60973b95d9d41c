#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/api/pod.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

void back_off::next(api::time_point now, api::time_point since) {
  bool fresh = delay == api::duration{} || since - updated > 2 * limit;
  delay = fresh ? initial : queueing::backoff_delay(delay, limit, 1);
  updated = now;
}

api::time_point back_off::due(api::time_point since) const {
  if (delay == api::duration{} || since - updated > 2 * limit) return since;
  return since + delay;
}

std::vector<container_ref> containers_of(corev1::pod pod) {
  std::vector<container_ref> out;
  const auto spec = pod.spec();
  for (auto each : spec.init_containers())
    out.push_back({each, api::is_sidecar(each) ? container_kind::sidecar : container_kind::init});
  for (auto each : spec.containers())
    out.push_back({each, container_kind::app});
  for (auto each : spec.ephemeral_containers())
    out.push_back({each.document(), container_kind::ephemeral});
  return out;
}

container_ref container_named(corev1::pod pod, std::string_view name) {
  for (auto& c : containers_of(pod))
    if (c.name() == name) return c;
  return {{}, container_kind::app};
}

bool is_static(corev1::pod pod) {
  return pod.annotations()["kubernetes.io/config.source"] == "file" && !pod.metadata().creation_timestamp();
}

std::string field_path(const container_ref& container) {
  switch (container.kind) {
    case container_kind::init:
    case container_kind::sidecar: return fmt::format("spec.initContainers{{{}}}", container.name());
    case container_kind::app: return fmt::format("spec.containers{{{}}}", container.name());
    case container_kind::ephemeral: return fmt::format("spec.ephemeralContainers{{{}}}", container.name());
  }
  return {};
}

std::string pod_text(corev1::pod pod) { return fmt::format("{}_{}({})", pod.name(), pod.ns(), pod.uid()); }

void container_run::mark_lost() {
  state = run_state::exited;
  exit_code = 137;
  reason = "ContainerStatusUnknown";
  message = "The container could not be located when the pod was terminated";
}

const container_record& pod_record::of(std::string_view name) const {
  static const container_record none;
  auto found = containers.find(name);
  return found == containers.end() ? none : found->second;
}

void pod_record::note_ends(api::time_point wall, api::time_point steady) {
  for (auto& [name, r] : containers)
    if (r.exited() && !r.current->ended)
      r.current->ended = steady - std::max(wall - r.current->finished, api::duration{});
}

} // namespace troupe::policies::node
