#include "policies/kubelet/pod/resize.hpp"
#include "policies/kubelet/pod/resources.hpp"

namespace troupe::policies::node {

namespace {

bool restarts_for(const api::json::object& container, std::string_view resource) {
  auto* policies = api::array_at(container, {"resizePolicy"});
  if (!policies) return false;
  for (auto& p : *policies)
    if (api::string_at(p, {"resourceName"}) == resource)
      return api::string_at(p, {"restartPolicy"}) == "RestartContainer";
  return false;
}

} // namespace

api::json::object resources_of(const api::json::object& container) {
  auto* found = api::object_at(container, {"resources"});
  return found ? *found : api::json::object{};
}

resize_plan plan_resize(const api::object& pod, const pod_record& record) {
  resize_plan plan;
  for (auto& c : containers_of(pod)) {
    auto& r = record.of(c.name());
    if (c.kind == container_kind::ephemeral || !r.running() || r.busy || !r.resources) continue;
    auto* wanted = api::object_at(*c.spec, {"resources"});
    if (wanted ? *r.resources == *wanted : r.resources->empty()) continue;
    const api::json::object given{{"resources", *r.resources}};
    bool changed = false, restart = false;
    for (std::string_view resource : {"cpu", "memory"})
      for (std::string_view list : {"requests", "limits"}) {
        if (resource_of(given, list, resource) == resource_of(*c.spec, list, resource)) continue;
        changed = true;
        restart = restart || restarts_for(*c.spec, resource);
      }
    if (changed) (restart ? plan.restart : plan.adapt).emplace_back(c.name());
  }
  return plan;
}

} // namespace troupe::policies::node
