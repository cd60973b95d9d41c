#include "policies/controller_manager/namespace/remote_content.hpp"
#include "policies/api/list_at.hpp"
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
    for (auto& each : api::list_at(*remote->resources, {"resources"})) {
      api::group_resource name{std::string(group), std::string(api::string_at(each, {"name"}))};
      if (api::bool_at(each, {"namespaced"}) && name.resource.find('/') == std::string::npos &&
          api::has_text(each, {"verbs"}, "list") && api::has_text(each, {"verbs"}, "delete") &&
          std::ranges::find(out.types, name, &remote_content::type::name) == out.types.end())
        out.types.push_back({std::move(name), std::string(version)});
    }
  }
  return out;
}

} // namespace troupe::policies::controllers
