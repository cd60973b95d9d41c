#include "policies/kubelet/pod/resize_room.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

const api::json::object* given_to(const api::object& pod, std::string_view statuses, std::string_view container) {
  auto* all = api::array_at(pod.status(), {statuses});
  if (!all) return nullptr;
  for (auto& s : *all)
    if (api::string_at(s, {"name"}) == container) return api::object_at(s, {"resources"});
  return nullptr;
}

/// What the node and its pods have of one resource.
struct share {
  std::string_view name;
  std::int64_t wanted, given, used, all;
  [[nodiscard]] bool grows() const noexcept { return wanted > given; }
};

} // namespace

api::object_ptr with_given_resources(const api::object_ptr& pod, const pod_record* record) {
  auto body = pod->body();
  bool changed = false;
  for (auto [list, statuses] :
       {std::pair{"containers", "containerStatuses"}, {"initContainers", "initContainerStatuses"}}) {
    auto* spec = body["spec"].if_object();
    auto* value = spec ? spec->if_contains(list) : nullptr;
    if (!value || !value->is_array()) continue;
    for (auto& entry : value->get_array()) {
      auto* container = entry.if_object();
      if (!container) continue;
      auto name = api::string_at(*container, {"name"});
      auto* known =
          record && record->of(name).resources ? &*record->of(name).resources : given_to(*pod, statuses, name);
      auto* wanted = api::object_at(*container, {"resources"});
      if (!known || (wanted && *wanted == *known)) continue;
      (*container)["resources"] = *known;
      changed = true;
    }
  }
  return changed ? api::object::make(std::move(body), pod->revision()) : pod;
}

std::optional<refusal> no_room_to_grow(const api::object_ptr& pod, const api::object_ptr& node,
                                       std::span<const api::object_ptr> others) {
  scheduling::node_info room{std::string(node->name())};
  room.set_object(node);
  for (auto& other : others)
    room.add(scheduling::make_pod_info(with_given_resources(other)));
  auto wants = scheduling::make_pod_info(pod), gets = scheduling::make_pod_info(with_given_resources(pod));
  auto &has = room.allocatable(), &used = room.requested(), &asks = wants->requests, &given = gets->requests;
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

std::string resize_pending_text(const api::object& pod, const refusal& why) {
  api::json::object summary;
  for (auto* list : {"initContainers", "containers"}) {
    auto* all = api::array_at(pod.spec(), {list});
    if (!all || all->empty()) continue;
    api::json::array out;
    for (auto& c : *all) {
      auto* resources = api::object_at(c, {"resources"});
      out.push_back(api::json::object{{"name", api::string_at(c, {"name"})},
                                      {"resources", resources ? *resources : api::json::object{}}});
    }
    summary[list] = std::move(out);
  }
  summary["generation"] = pod.generation();
  summary["error"] = why.message;
  return fmt::format("Pod resize {}: {}", why.reason, api::json::serialize(summary));
}

} // namespace troupe::policies::node
