#include "policies/cluster/k3s/placement.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>

namespace troupe::policies::k3s {

kubectl::view workload_pod_spec(kubectl::view object) {
  for (const auto* path : {"spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec"})
    if (object[path]["containers"]) return object[path];
  return {};
}

api::json::value node_requirements(kubectl::view object) {
  const char* const affinity = "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution";
  const auto spec = workload_pod_spec(object);
  api::json::value out = api::json::object();
  for (const auto* path : {"nodeName", "nodeSelector", affinity})
    if (spec[path]) kubectl::place(out, path) = spec[path].value();
  if (const auto required = object["spec.nodeAffinity.required"]; required && object["kind"] == "PersistentVolume")
    kubectl::place(out, affinity) = required.value();
  if (out.as_object().empty()) return nullptr;
  return out;
}

bool has_matching_node(const api::json::value& requirements, const api::object_table& nodes) {
  api::json::object body;
  body["spec"] = requirements;
  const auto pod = scheduling::make_pod_info(api::object::make(std::move(body)));
  return std::ranges::any_of(nodes.in_namespace(""), [&](const api::object_ptr& node) {
    return (pod->node_name.empty() || pod->node_name == node->name()) &&
           scheduling::node_affinity::matches(*pod, node->name(), node->labels());
  });
}

} // namespace troupe::policies::k3s
