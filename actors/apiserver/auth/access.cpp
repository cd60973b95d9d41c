#include "actors/apiserver/auth/access.hpp"

namespace troupe::actors::apiserver {

namespace {

constexpr std::string_view group = "rbac.authorization.k8s.io";

} // namespace

const std::vector<api::group_resource>& access_view::types() {
  static const std::vector<api::group_resource> all = [] {
    std::vector<api::group_resource> out;
    for (auto* resource : {"clusterroles", "clusterrolebindings", "roles", "rolebindings"})
      out.push_back({std::string(group), resource});
    return out;
  }();
  return all;
}

bool access_view::takes(const api::group_resource& type) { return type.group == group; }

void access_view::apply(const informer::update& update) {
  if (update.replace) roles.clear(update.type.resource);
  for (auto& c : update.changes) {
    if (c.after)
      roles.put(update.type.resource, *c.after);
    else if (c.before)
      roles.erase(update.type.resource, c.before->key());
  }
  known.insert(update.type);
}

} // namespace troupe::actors::apiserver
