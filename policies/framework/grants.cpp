#include "policies/framework/grants.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::cluster {

std::string cache_grant::role() const { return (view == cache_view::complete ? "full_cache/" : "watch_cache/") + type; }

std::vector<cache_grant> cache_grants(component_set components, const schema::registry& types) {
  std::map<std::string, cache_view> views;
  const auto grant = [&views](std::string_view type, cache_view view) {
    auto& granted = views.try_emplace(std::string(type), view).first->second;
    granted = std::min(granted, view);
  };
  for (const auto& row : component_table()) {
    if (!components.has(row.id)) continue;
    for (const auto type : row.pod_types)
      grant(type, cache_view::own);
    const auto view = row.lease.empty() ? cache_view::shared : cache_view::complete;
    for (const auto type : row.types) {
      if (type != "*") {
        // Excerpts have only one view.
        grant(type, type.ends_with(".troupe.dev") ? cache_view::shared : view);
        continue;
      }
      for (const auto& each : types.all())
        if (each.custom || !each.storage_version_hash.empty()) grant(each.storage.text(), view);
    }
  }
  std::vector<cache_grant> out;
  out.reserve(views.size());
  for (const auto& [type, view] : views) {
    // The types from an API server of an earlier release mark those that it lacks as not stored.
    const auto* known = types.find_stored(api::parse_group_resource(type));
    if (!known || known->custom || known->stored()) out.push_back({type, view});
  }
  return out;
}

bool may_act_as(component_set components, std::string_view user) {
  return !user.empty() && std::ranges::any_of(component_table(), [&](const component_info& row) {
    return row.user == user && components.has(row.id);
  });
}

} // namespace troupe::policies::cluster
