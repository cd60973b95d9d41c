#include "policies/controller_manager/garbage_collector/remote_types.hpp"
#include "policies/api/views/meta_v1.hpp"

namespace troupe::policies::controllers {

remote_types collectable_remote_types(const schema::registry& types, const remote_types& known) {
  remote_types out;
  for (const auto& served : types.group_versions()) {
    const auto* remote = types.remote(served.group, served.version);
    if (!remote || !remote->resources) continue;
    for (const auto each : metav1::api_resource_list(*remote->resources).resources()) {
      const auto verbs = each.verbs();
      if (!verbs.contains("get") || !verbs.contains("list") || !verbs.contains("watch") || !verbs.contains("delete"))
        continue;
      if (each.name().empty() || each.name().find('/') != std::string_view::npos) continue;
      const api::group_resource name{std::string(served.group), std::string(each.name())};
      out.emplace(name, remote_type{name, std::string(served.version), std::string(each.kind()), each.namespaced()});
    }
  }
  for (const auto& [name, type] : known)
    if (const auto* remote = types.remote(name.group, type.version); remote && !remote->resources)
      out.emplace(name, type);
  // A stored type of the same name has an informer.
  std::erase_if(out, [&](const auto& each) { return types.find_stored(each.first) != nullptr; });
  return out;
}

api::object_ptr ownership_metadata(const remote_type& type, const api::object& object) {
  api::json::object body{{"apiVersion", type.resource.group + "/" + type.version}, {"kind", type.kind}};
  auto& metadata = api::ensure_object(body, {"metadata"});
  for (const auto* field :
       {"name", "namespace", "uid", "resourceVersion", "deletionTimestamp", "finalizers", "ownerReferences"})
    if (const auto* value = object.metadata().if_contains(field); value && !value->is_null()) metadata[field] = *value;
  return api::object::make(std::move(body));
}

} // namespace troupe::policies::controllers
