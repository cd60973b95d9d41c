#include "policies/diagnostics/inspector/placement.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/json.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;
using cluster::component;
using cluster::component_set;

constexpr std::string_view controller_finalizers[] = {"foregroundDeletion", "orphan", "kubernetes.io/pvc-protection",
                                                      "kubernetes.io/pv-protection",
                                                      "batch.kubernetes.io/job-tracking"};

std::optional<component> awaited_for_deletion(const json::object& object) {
  const auto has = [&](std::string_view name) { return api::has_text(object, {"metadata", "finalizers"}, name); };
  if (api::string_at(object, {"kind"}) == "Namespace" || std::ranges::any_of(controller_finalizers, has))
    return component::controller_manager;
  return std::nullopt;
}

} // namespace

component_set leading_on(const node_sample& node) {
  component_set out;
  for (const auto& info : cluster::component_table()) {
    if (info.lease.empty()) continue;
    // An election has a child only while it holds the Lease.
    const auto election = std::ranges::find(node.actors, fmt::format("election/{}", info.lease), &actor_sample::label);
    if (election != node.actors.end() && std::ranges::count(node.actors, election->id, &actor_sample::parent) > 0)
      out = out | component_set{info.id};
  }
  // The cloud controller may run under the Lease of the controller manager.
  if (std::ranges::count(node.actors, "controller/cloud", &actor_sample::label) > 0)
    out = out | component_set{component::cloud_controller};
  return out;
}

std::string components_text(const node_sample& node) {
  if (!node.components) return "<unknown>";
  const auto leading = leading_on(node);
  std::vector<std::string> names;
  for (const auto& info : cluster::component_table())
    if (node.components->has(info.id)) names.push_back(fmt::format("{}{}", info.name, leading.has(info.id) ? "*" : ""));
  return names.empty() ? "<none>" : text::join(names, ",");
}

json::object components_document(const node_sample& node) {
  json::object out{{"node", node.name}};
  add_components(node, out);
  if (!node.error.empty()) {
    out["error"] = node.error;
    return out;
  }
  out["leading"] = names_of(leading_on(node));
  out["actors"] = node.actors.size();
  out["memoryBytes"] = node.memory_bytes;
  return out;
}

cells components_table(const std::vector<node_sample>& nodes) {
  cells out{{"NODE", "STATE", "ACTORS", "MEMORY", "COMPONENTS"}};
  for (const auto& node : nodes) {
    if (node.error.empty())
      out.push_back(
          {node.name, "ok", std::to_string(node.actors.size()), short_bytes(node.memory_bytes), components_text(node)});
    else
      out.push_back({node.name, "unreachable", "-", "-", components_text(node)});
  }
  return out;
}

std::optional<component> awaited_component(const json::object& object) {
  if (api::object_view(object).deleting()) return awaited_for_deletion(object);
  const auto kind = api::string_at(object, {"kind"});
  if (kind == "Pod") {
    const auto spec = corev1::pod(object).spec();
    const bool ours = spec.scheduler_name().empty() || spec.scheduler_name() == "default-scheduler";
    return spec.node_name().empty() && ours ? std::optional(component::scheduler) : std::nullopt;
  }
  if (const corev1::service service = object; kind == "Service") {
    if (service.spec().type() == "LoadBalancer" && service.status().load_balancer().ingress().empty())
      return component::cloud_controller;
    return service.spec().selector().empty() ? std::nullopt : std::optional(component::controller_manager);
  }
  const bool controlled = kind == "PersistentVolumeClaim" || !controller_of(kind).empty();
  if (kind == "CronJob" || (controlled && !settled(object))) return component::controller_manager;
  return std::nullopt;
}

std::optional<conclusion> outage_of(component awaited, const json::object& object,
                                    const std::vector<node_sample>& nodes) {
  std::vector<std::string> unreachable;
  bool disabled = false;
  for (const auto& node : nodes) {
    if (!node.components) return std::nullopt;
    disabled = disabled || node.disabled.has(awaited);
    if (!node.components->has(awaited)) continue;
    if (node.error.empty()) return std::nullopt;
    unreachable.push_back(node.name);
  }
  if (nodes.empty()) return std::nullopt;
  const auto name = cluster::info_of(awaited).name;
  conclusion out{awaited == component::scheduler ? codes::no_scheduler : codes::no_controller, {}};
  if (!unreachable.empty()) {
    out.text = fmt::format("the {} runs only on unreachable nodes: {}", name, text::join(unreachable, ", "));
  } else if (disabled) {
    // The condition shows that a replacement is at work.
    if (api::find_condition(conditions_of(object), "PodScheduled")) return std::nullopt;
    out.text = fmt::format("the built-in {} is disabled with --disable; check that its replacement is running", name);
  } else {
    out.text = fmt::format("no node runs the {0}; add it with 'troupe component add {0} --to NODE'", name);
  }
  return out;
}

} // namespace troupe::policies::inspection
