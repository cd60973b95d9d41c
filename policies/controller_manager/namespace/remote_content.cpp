#include "policies/controller_manager/namespace/remote_content.hpp"
#include "policies/api/views/meta_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

remote_content remote_content_of(const schema::registry& types) {
  remote_content out;
  for (auto& [group, version] : types.group_versions()) {
    auto* remote = types.remote(group, version);
    if (!remote || group == "metrics.k8s.io" || group.ends_with(".metrics.k8s.io")) continue;
    if (!remote->resources) {
      out.unanswered.push_back(fmt::format("{}/{}", group, version));
      continue;
    }
    for (const auto each : metav1::api_resource_list(*remote->resources).resources()) {
      api::group_resource name{std::string(group), std::string(each.name())};
      if (each.namespaced() && name.resource.find('/') == std::string::npos && each.verbs().contains("list") &&
          each.verbs().contains("delete") &&
          std::ranges::find(out.types, name, &remote_content::type::name) == out.types.end())
        out.types.push_back({std::move(name), std::string(version)});
    }
  }
  return out;
}

} // namespace troupe::policies::controllers
