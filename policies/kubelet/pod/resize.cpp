#include "policies/kubelet/pod/resize.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/resources.hpp"

namespace troupe::policies::node {

namespace {

bool restarts_for(corev1::container container, std::string_view resource) {
  const auto policy = container.resize_policy().find_if([&](auto each) { return each.resource_name() == resource; });
  return policy.restart_policy() == "RestartContainer";
}

bool pod_differs(corev1::pod pod, const pod_record& record) {
  if (record.resources) {
    const corev1::resource_requirements wanted = pod.spec().resources(), given(*record.resources);
    for (std::string_view resource : {"cpu", "memory"})
      if (given.requests()[resource] != wanted.requests()[resource] ||
          given.limits()[resource] != wanted.limits()[resource])
        return true;
  }
  if (!record.limits) return false;
  const auto wanted = pod_limits(pod);
  return wanted.cpu_shares != record.limits->cpu_shares || wanted.cpu_quota_us != record.limits->cpu_quota_us ||
         wanted.memory_limit_bytes != record.limits->memory_limit_bytes;
}

} // namespace

resize_plan plan_resize(corev1::pod pod, const pod_record& record) {
  resize_plan plan;
  if (!record.sandbox_ready || record.ending || !record.reason.empty()) return plan;
  plan.pod = pod_differs(pod, record);
  for (auto& c : containers_of(pod)) {
    auto& r = record.of(c.name());
    if (c.kind == container_kind::ephemeral || !r.running() || r.busy || !r.resources) continue;
    const corev1::resource_requirements wanted = c.spec.resources(), given(*r.resources);
    if (text::equal_json(given.document(), wanted.document()) &&
        text::equal_json(r.pod_resources, pod.spec().resources().document()))
      continue;
    bool changed = false, restart = false;
    for (std::string_view resource : {"cpu", "memory"}) {
      if (given.requests()[resource] == wanted.requests()[resource] &&
          effective_limit(given, r.pod_resources, resource) ==
              effective_limit(wanted, pod.spec().resources(), resource))
        continue;
      changed = true;
      restart = restart || restarts_for(c.spec, resource);
    }
    if (changed) (restart ? plan.restart : plan.adapt).emplace_back(c.name());
  }
  return plan;
}

} // namespace troupe::policies::node
