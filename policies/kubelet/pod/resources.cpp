#include "policies/kubelet/pod/resources.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/resource_amounts.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>

namespace troupe::policies::node {

std::string_view qos_text(qos_class c) noexcept {
  switch (c) {
    case qos_class::guaranteed: return "Guaranteed";
    case qos_class::burstable: return "Burstable";
    case qos_class::best_effort: return "BestEffort";
  }
  return "";
}

qos_class qos_of(corev1::pod pod) {
  // The API server has decided it, also by amounts of the pod as a whole.
  auto said = pod.status().qos_class();
  for (auto c : {qos_class::guaranteed, qos_class::burstable, qos_class::best_effort})
    if (said == qos_text(c)) return c;
  api::quantity sum[2][2]; // [requests, limits][cpu, memory]
  bool every_limit = true;
  constexpr std::string_view resources[] = {"cpu", "memory"};
  for (auto& c : containers_of(pod)) {
    if (c.kind == container_kind::ephemeral) continue;
    for (int l = 0; l < 2; ++l)
      for (int r = 0; r < 2; ++r) {
        auto q = (l == 0 ? c.spec.resources().requests() : c.spec.resources().limits())[resources[r]];
        sum[l][r] += q;
        if (l == 1 && q.zero()) every_limit = false;
      }
  }
  auto none = [](const api::quantity& q) { return q.zero(); };
  if (none(sum[0][0]) && none(sum[0][1]) && none(sum[1][0]) && none(sum[1][1])) return qos_class::best_effort;
  bool equal = true;
  for (int r = 0; r < 2; ++r) equal = equal && (sum[0][r].zero() || sum[0][r] == sum[1][r]);
  return every_limit && equal ? qos_class::guaranteed : qos_class::burstable;
}

std::string cgroup_parent(corev1::pod pod) {
  auto leaf = "pod" + std::string(pod.uid());
  switch (qos_of(pod)) {
    case qos_class::guaranteed: return leaf;
    case qos_class::burstable: return "burstable/" + leaf;
    case qos_class::best_effort: return "besteffort/" + leaf;
  }
  return leaf;
}

namespace {

/// The memory request by which the OOM killer should judge a container.
std::int64_t protected_memory(corev1::pod pod, corev1::container container) {
  const auto request_of = [](auto owner) { return owner.resources().requests()["memory"].value(); };
  const auto spec = pod.spec();
  auto request = request_of(container);
  // A sidecar must not be killed before all the containers that it serves.
  if (container_named(pod, container.name()).kind == container_kind::sidecar) {
    std::optional<std::int64_t> smallest;
    for (auto each : spec.containers())
      smallest = std::min(smallest.value_or(request_of(each)), request_of(each));
    request = std::max(request, smallest.value_or(0));
  }
  const auto count = static_cast<std::int64_t>(spec.containers().size() + spec.init_containers().size());
  if (request_of(spec) == 0 || count == 0) return request;
  // The containers share equally what the pod requests beyond their own requests.
  auto own = spec.document();
  corev1::pod_spec_editor(own).clear_resources().clear_overhead();
  const auto assigned = scheduling::pod_requests(own, scheduling::missing_requests::count_as_zero).memory;
  return request + (request_of(spec) - assigned) / count;
}

} // namespace

api::quantity effective_limit(corev1::resource_requirements container, corev1::resource_requirements pod,
                              std::string_view resource) {
  const auto own = container.limits()[resource];
  return own.zero() ? pod.limits()[resource] : own;
}

std::int64_t oom_score_adj(corev1::pod pod, corev1::container container, std::int64_t node_memory_bytes) {
  constexpr std::int64_t node_critical = 2'000'001'000; // system-node-critical
  if (pod.spec().priority().value_or(0) >= node_critical) return -997;
  switch (qos_of(pod)) {
    case qos_class::guaranteed: return -997;
    case qos_class::best_effort: return 1000;
    case qos_class::burstable: break;
  }
  auto request = protected_memory(pod, container);
  auto share = node_memory_bytes > 0 ? static_cast<std::int64_t>(1000.0 * static_cast<double>(request) /
                                                                 static_cast<double>(node_memory_bytes))
                                     : 0;
  return std::clamp<std::int64_t>(1000 - share, 3, 999);
}

std::int64_t cpu_shares(std::int64_t milli_cpu) noexcept {
  if (milli_cpu <= 0) return 2;
  return std::clamp<std::int64_t>(milli_cpu * 1024 / 1000, 2, 262144);
}

std::int64_t cpu_quota_us(std::int64_t milli_cpu, std::int64_t period_us) noexcept {
  if (milli_cpu <= 0) return 0;
  return std::max<std::int64_t>(1000, milli_cpu * period_us / 1000);
}

} // namespace troupe::policies::node
