#include "policies/scheduler/pod_condition.hpp"
#include "policies/api/conditions.hpp"

namespace troupe::policies::scheduling {

using api::json::array;
using api::json::object;

std::optional<object> condition_patch(corev1::pod pod, const refusal& why, api::time_point now) {
  object status;
  const auto known = api::find_condition(pod.status().conditions(), "PodScheduled");
  const bool was_false = known.status() == "False";
  if (!was_false || known.reason() != why.reason || known.message() != why.message) {
    object c{{"type", "PodScheduled"}, {"status", "False"}, {"reason", why.reason}, {"message", why.message}};
    if (pod.generation() > 0) c["observedGeneration"] = pod.generation();
    c["lastProbeTime"] = nullptr;
    if (!was_false) c["lastTransitionTime"] = api::format_time(now);
    status["conditions"] = array{std::move(c)};
  }
  if (why.nominated_node && *why.nominated_node != pod.status().nominated_node_name()) {
    if (why.nominated_node->empty())
      status["nominatedNodeName"] = nullptr;
    else
      status["nominatedNodeName"] = *why.nominated_node;
  }
  if (status.empty()) return std::nullopt;
  return object{{"metadata", object{{"uid", pod.uid()}}}, {"status", std::move(status)}};
}

object victim_patch(api::time_point now) {
  object c{{"type", "DisruptionTarget"},
           {"status", "True"},
           {"reason", "PreemptionByScheduler"},
           {"message", "default-scheduler: preempting to accommodate a higher priority pod"},
           {"lastTransitionTime", api::format_time(now)}};
  c["lastProbeTime"] = nullptr;
  return {{"status", object{{"conditions", array{std::move(c)}}}}};
}

object binding(const pod_info& pod, std::string_view node) {
  return {{"apiVersion", "v1"},
          {"kind", "Binding"},
          {"metadata", object{{"name", pod.key.name}, {"namespace", pod.key.ns}, {"uid", pod.uid}}},
          {"target", object{{"kind", "Node"}, {"name", node}}}};
}

} // namespace troupe::policies::scheduling
