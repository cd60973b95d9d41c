#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/api/list_index.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/pod_rules.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void warn_pod(texts& out, const change& c) {
  if (!c.creates()) return;
  about_name(out, c.body, "the Pod's hostname");
  about_pod(out, top, c.body);
}

const pod_status& summary_of(const row& r) {
  if (!r.pod) r.pod = summarize_pod(r.body, r.now);
  return *r.pod;
}

json::value readiness_gates(const row& r) {
  auto* gates = array_at(r.body, {"spec", "readinessGates"});
  if (!gates || gates->empty()) return "<none>";
  const api::list_index conditions(array_at(r.body, {"status", "conditions"}), {"type"});
  auto met = std::ranges::count_if(*gates, [&](auto& gate) {
    auto* c = conditions.find(string_at(gate, {"conditionType"}));
    return c && string_at(*c, {"status"}) == "True";
  });
  return json::value(fmt::format("{}/{}", met, gates->size()));
}

constexpr column pod_columns[] = {
    name_column,
    {"Ready", "string", "", 0, "Ready containers out of all containers.",
     [](const row& r) { return json::value(fmt::format("{}/{}", summary_of(r).ready, summary_of(r).total)); }},
    {"Status", "string", "", 0, "Status of the pod, summarized from its containers.",
     [](const row& r) { return json::value(summary_of(r).word); }},
    {"Restarts", "string", "", 0, "Number of container restarts, and the time since the last one.",
     [](const row& r) { return json::value(summary_of(r).restarts); }},
    age_column,
    {"IP", "string", "", 1, "IP address of the pod.",
     cell([](corev1::pod pod) { return non_empty_or(pod.status().pod_ip(), "<none>"); })},
    {"Node", "string", "", 1, "Node on which the pod runs.",
     cell([](corev1::pod pod) { return non_empty_or(pod.spec().node_name(), "<none>"); })},
    {"Nominated Node", "string", "", 1, "Node on which pods are preempted for this pod.",
     cell([](corev1::pod pod) { return non_empty_or(pod.status().nominated_node_name(), "<none>"); })},
    {"Readiness Gates", "string", "", 1, "Readiness gates that pass, out of all gates.", readiness_gates},
};

} // namespace

kind pod_kind() {
  return {.defaults = set_pod,
          .valid = {.always = check_pod,
                    .update = check_pod_update,
                    .status = check_pod_status,
                    .create = check_pod_create},
          .prepare = {.create = create_pod, .update = update_pod},
          .warn = warn_pod,
          .columns = table_columns<pod_columns>};
}

void set_pod_defaults(json::object& pod) {
  set_pod(pod);
  if (auto* spec = defaulting::object_in(pod, "spec")) defaulting::set_pod_resources(*spec);
}

api::field_errors validate_new_pod(const json::object& pod) {
  return validate_create(pod_kind().valid, scope::namespaced, pod);
}

} // namespace troupe::policies::kinds
