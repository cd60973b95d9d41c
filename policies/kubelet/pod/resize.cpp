#include "policies/kubelet/pod/resize.hpp"

namespace troupe::policies::node {

namespace {

bool restarts_for(corev1::container container, std::string_view resource) {
  const auto policy = container.resize_policy().find_if([&](auto each) { return each.resource_name() == resource; });
  return policy.restart_policy() == "RestartContainer";
}

} // namespace

resize_plan plan_resize(corev1::pod pod, const pod_record& record) {
  resize_plan plan;
  for (auto& c : containers_of(pod)) {
    auto& r = record.of(c.name());
    if (c.kind == container_kind::ephemeral || !r.running() || r.busy || !r.resources) continue;
    const corev1::resource_requirements wanted = c.spec.resources(), given(*r.resources);
    if (given.document() == wanted.document()) continue;
    bool changed = false, restart = false;
    for (std::string_view resource : {"cpu", "memory"}) {
      if (given.requests()[resource] == wanted.requests()[resource] &&
          given.limits()[resource] == wanted.limits()[resource])
        continue;
      changed = true;
      restart = restart || restarts_for(c.spec, resource);
    }
    if (changed) (restart ? plan.restart : plan.adapt).emplace_back(c.name());
  }
  return plan;
}

} // namespace troupe::policies::node
