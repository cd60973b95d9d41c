#include "policies/framework/events/causes.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/scheduler/cluster.hpp"
#include "policies/scheduler/plugins/plugins.hpp"
#include <algorithm>

namespace troupe::policies::scheduling::resources_fit {

namespace {

bool has_device_class(const dra::inventory* devices, std::string_view resource) {
  return devices && !devices->class_for(resource).empty();
}

/// Calls `found(name, unresolvable)` for each resource that is short.
template <class F>
void each_shortage(const pod_info& pod, const node_info& node, const dra::inventory* devices, F found) {
  if (active(mutations::bug::overcommitted_node)) return;
  auto& has = node.allocatable();
  auto& used = node.requested();
  auto& wants = pod.requests;
  auto check = [&](std::string_view name, std::int64_t want, std::int64_t total, std::int64_t taken) {
    if (want > 0 && want > total - taken) found(name, want > total);
  };
  if (static_cast<std::int64_t>(node.pods().size()) + 1 > has.pods) found("pods", false);
  check("cpu", wants.milli_cpu, has.milli_cpu, used.milli_cpu);
  check("memory", wants.memory, has.memory, used.memory);
  check("ephemeral-storage", wants.ephemeral_storage, has.ephemeral_storage, used.ephemeral_storage);
  for (auto& [name, want] : wants.scalars)
    // DynamicResources checks a resource that has a DeviceClass, unless the node itself offers it.
    if (want > 0 && (has.scalar(name) > 0 || !has_device_class(devices, name)))
      check(name, want, has.scalar(name), used.scalar(name));
}

std::int64_t left_over(std::int64_t total, std::int64_t used) {
  return used > total ? 0 : (total - used) * score_max / total;
}

} // namespace

std::vector<shortage> shortages(const pod_info& pod, const node_info& node, const dra::inventory* devices) {
  std::vector<shortage> out;
  each_shortage(pod, node, devices, [&](std::string_view name, bool unresolvable) {
    out.push_back(
        {name == "pods" ? causes::too_many_pods.text : causes::insufficient.text + std::string(name), unresolvable});
  });
  return out;
}

bool fits(const pod_info& pod, const node_info& node, const dra::inventory* devices) {
  bool ok = true;
  each_shortage(pod, node, devices, [&](std::string_view, bool) { ok = false; });
  return ok;
}

std::int64_t least_allocated(const pod_info& pod, const node_info& node) {
  auto& has = node.allocatable();
  auto& used = node.scored_requested();
  std::int64_t sum = 0, weights = 0;
  auto add = [&](std::int64_t total, std::int64_t taken) {
    if (total == 0) return;
    sum += left_over(total, taken);
    ++weights;
  };
  add(has.milli_cpu, used.milli_cpu + pod.scored_requests.milli_cpu);
  add(has.memory, used.memory + pod.scored_requests.memory);
  return weights == 0 ? 0 : sum / weights;
}

plugin make() {
  plugin p;
  p.name = "NodeResourcesFit";
  p.filter = [](const cycle& c, const node_info& node) {
    if (fits(c.pod, node, &c.all.devices)) return status();
    auto what = code::unschedulable;
    std::vector<std::string> reasons;
    for (auto& s : shortages(c.pod, node, &c.all.devices)) {
      if (s.unresolvable) what = code::unschedulable_and_unresolvable;
      reasons.push_back(std::move(s.reason));
    }
    return status(what, std::move(reasons));
  };
  p.score = [](const cycle& c, const node_info& node) { return least_allocated(c.pod, node); };
  p.hint = [](const pod_info& pod, const cluster_event& e) {
    if (e.what != cluster_event::kind::devices_changed) return e.after && fits(pod, *e.after, e.devices);
    return !e.storage && std::ranges::any_of(pod.requests.scalars,
                                             [&](const auto& each) { return has_device_class(e.devices, each.first); });
  };
  p.needs_devices = true;
  return p;
}

} // namespace troupe::policies::scheduling::resources_fit
