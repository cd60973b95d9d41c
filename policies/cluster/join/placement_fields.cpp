#include "policies/cluster/join/placement_fields.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

bool is_role_placement(component_set components) {
  return components == cluster::control_plane_components || components == cluster::worker_components ||
         components == cluster::placeable_components;
}

api::json::array exact_roles(component_set components) {
  api::json::array out;
  if (!is_role_placement(components)) return out;
  if (components.has(component::apiserver)) out.emplace_back("control-plane");
  if (components.has(component::kubelet)) out.emplace_back("worker");
  return out;
}

std::string short_text(component_set components) {
  if (components.empty()) return "<none>";
  std::vector<std::string> names;
  for (const auto& [role, members] : {std::pair("control-plane", cluster::control_plane_components),
                                      std::pair("worker", cluster::worker_components)}) {
    if (!components.has_all(members)) continue;
    names.emplace_back(role);
    components = components - members;
  }
  if (!components.empty()) names.push_back(cluster::to_text(components));
  return fmt::format("{}", fmt::join(names, ","));
}

std::string placement_flag(component_set components) {
  return fmt::format("--{} {}", is_role_placement(components) ? "roles" : "components", short_text(components));
}

api::json::array component_names(component_set components) {
  api::json::array out;
  for (const auto& row : cluster::component_table())
    if (components.has(row.id)) out.emplace_back(row.name);
  return out;
}

component_set components_at(const api::json::object& document, std::string_view key) {
  component_set out;
  if (const auto* names = api::array_at(document, {key}))
    for (const auto& name : *names)
      if (name.is_string()) out = out | cluster::known_components(name.get_string());
  return out;
}

error_or<component_set> parse_components_at(const api::json::object& document, std::string_view key) {
  component_set out;
  if (!document.contains(key)) return out;
  const auto not_a_list = failure(fmt::format("{} must be a list of component names", key));
  const auto* names = api::array_at(document, {key});
  if (!names) return not_a_list;
  for (const auto& name : *names) {
    if (!name.is_string()) return not_a_list;
    const auto named = cluster::parse_components(name.get_string());
    if (!named) return failure(fmt::format("{}", key), named.error());
    out = out | *named;
  }
  return out;
}

} // namespace troupe::policies::joining
