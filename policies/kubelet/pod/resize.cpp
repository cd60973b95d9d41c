#include "policies/kubelet/pod/resize.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <fmt/format.h>
#include <map>
#include <tuple>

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

namespace {

/// Returns `containers` with the resources that they run with.
api::json::array as_running(api::list_view<corev1::container> containers,
                            api::list_view<corev1::container_status> statuses, const pod_record* record) {
  api::json::array out;
  for (auto container : containers) {
    const auto name = container.name();
    auto known = statuses.find_if([&](auto status) { return status.name() == name; }).resources();
    if (record)
      if (const auto& applied = record->of(name).resources) known = *applied;
    auto& copy = out.emplace_back(container.document()).get_object();
    if (known) corev1::container_editor(copy).set_resources(known);
  }
  return out;
}

/// What the node and its pods have of one resource.
struct share {
  std::string_view name;
  std::int64_t wanted, given, used, all;
  [[nodiscard]] bool grows() const noexcept { return wanted > given; }
};

corev1::pod_condition condition_of(corev1::pod pod, std::string_view type) {
  return api::find_condition(pod.status().conditions(), type);
}

/// Deferred resizes are granted in this order: by priority, Guaranteed pods first, and then by the time of waiting.
auto resize_rank(corev1::pod pod) {
  const auto since = condition_of(pod, "PodResizePending").last_transition_time().value_or(api::time_point::max());
  return std::tuple(-pod.spec().priority().value_or(0), qos_of(pod) != qos_class::guaranteed, since,
                    pod.metadata().creation_timestamp(), pod.name(), pod.uid());
}

scheduling::resource_amounts requests_of(const api::object_ptr& pod) {
  return scheduling::make_pod_info(pod)->requests;
}

/// What a pod asks for beyond what it has.
scheduling::resource_amounts growth_of(const api::object_ptr& pod) {
  auto growth = requests_of(pod);
  growth.subtract(requests_of(with_given_resources(pod)));
  growth.raise_to({});
  return growth;
}

/// What the other pods have, are just getting, or will get before `pod`, which has `given`.
scheduling::resource_amounts taken_by_others(corev1::pod pod, const scheduling::resource_amounts& given,
                                             const scheduling::resource_amounts& allocatable,
                                             std::span<const api::object_ptr> others) {
  scheduling::resource_amounts taken;
  std::map<decltype(resize_rank(pod)), api::object_ptr> ahead;
  for (const auto& other : others) {
    taken.add(requests_of(with_given_resources(other)));
    if (condition_of(*other, "PodResizeInProgress")) taken.add(growth_of(other));
    if (condition_of(*other, "PodResizePending").reason() == "Deferred" && resize_rank(*other) < resize_rank(pod))
      ahead.emplace(resize_rank(*other), other);
  }
  for (const auto& [rank, other] : ahead) {
    const auto growth = growth_of(other);
    // A resize that does not fit does not block the next one.
    if (taken.milli_cpu + given.milli_cpu + growth.milli_cpu <= allocatable.milli_cpu &&
        taken.memory + given.memory + growth.memory <= allocatable.memory)
      taken.add(growth);
  }
  return taken;
}

} // namespace

api::object_ptr with_given_resources(const api::object_ptr& pod, const pod_record* record) {
  const auto spec = corev1::pod(*pod).spec();
  const auto status = corev1::pod(*pod).status();
  const auto containers = as_running(spec.containers(), status.container_statuses(), record);
  const auto init = as_running(spec.init_containers(), status.init_container_statuses(), record);
  auto whole = status.resources() ? status.resources() : spec.resources();
  if (record && record->resources) whole = *record->resources;
  if (text::equal_json(containers, spec.containers().document()) &&
      text::equal_json(init, spec.init_containers().document()) &&
      text::equal_json(whole.document(), spec.resources().document()))
    return pod;
  auto body = pod->body();
  corev1::pod_editor(body).spec().set_containers(containers);
  if (!init.empty()) corev1::pod_editor(body).spec().set_init_containers(init);
  corev1::pod_editor(body).spec().clear_resources();
  if (!whole.document().empty()) corev1::pod_editor(body).spec().set_resources(whole);
  return api::object::make(std::move(body), pod->revision());
}

std::optional<refusal> no_room_to_grow(const api::object_ptr& pod, const api::object_ptr& node,
                                       std::span<const api::object_ptr> others) {
  scheduling::node_info room{std::string(node->name())};
  room.set_object(node);
  const auto has = room.allocatable(), asks = requests_of(pod), given = requests_of(with_given_resources(pod));
  const auto used = taken_by_others(*pod, given, has, others);
  const share shares[] = {{"cpu", asks.milli_cpu, given.milli_cpu, used.milli_cpu, has.milli_cpu},
                          {"memory", asks.memory, given.memory, used.memory, has.memory}};
  for (auto& s : shares)
    if (s.grows() && s.wanted > s.all)
      return refusal{"Infeasible", fmt::format("Node didn't have enough capacity: {}, requested: {}, capacity: {}",
                                               s.name, s.wanted, s.all)};
  for (auto& s : shares)
    if (s.grows() && s.wanted > s.all - s.used)
      return refusal{"Deferred",
                     fmt::format("Node didn't have enough resource: {}, requested: {}, used: {}, capacity: {}", s.name,
                                 s.wanted, s.used, s.all)};
  return std::nullopt;
}

std::string resize_pending_text(corev1::pod pod, const refusal& why) {
  api::json::object summary;
  for (auto [list, containers] :
       {std::pair{"initContainers", pod.spec().init_containers()}, {"containers", pod.spec().containers()}}) {
    if (containers.empty()) continue;
    api::json::array out;
    for (auto each : containers)
      out.push_back(api::json::object{{"name", each.name()}, {"resources", each.resources().document()}});
    summary[list] = std::move(out);
  }
  summary["generation"] = pod.generation();
  summary["error"] = why.message;
  return fmt::format("Pod resize {}: {}", why.reason, api::json::serialize(summary));
}

} // namespace troupe::policies::node
