#include "actors/apiserver/auth/access.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <set>

namespace troupe::actors::apiserver {

namespace {
constexpr const char* rbac_group = "rbac.authorization.k8s.io";
} // namespace

const std::vector<api::group_resource>& access_view::types() {
  static const std::vector<api::group_resource> all{{rbac_group, "clusterroles"},
                                                    {rbac_group, "clusterrolebindings"},
                                                    {rbac_group, "roles"},
                                                    {rbac_group, "rolebindings"}};
  return all;
}

bool access_view::takes(const api::group_resource& type) { return type.group == rbac_group; }

void access_view::apply(const informer::update& update) {
  if (update.replace) roles.clear(update.type.resource);
  for (auto& c : update.changes) {
    if (c.after)
      roles.put(update.type.resource, *c.after);
    else if (c.before && !active(policies::mutations::bug::stale_permissions))
      roles.erase(update.type.resource, c.before->key());
  }
  known.insert(update.type);
}

void update_graph(policies::authorization::node_graph& graph, const informer::update& u) {
  bool of_pods = u.type.resource == "pods";
  auto erase = [&](const api::object_key& key) { of_pods ? graph.erase_pod(key) : graph.erase_volume(key.name); };
  if (u.replace) {
    std::set<api::object_key> gone;
    if (of_pods)
      for (auto& key : graph.pods())
        gone.insert(key);
    else
      for (auto& name : graph.volumes())
        gone.insert({"", name});
    for (auto& c : u.changes)
      if (c.after) gone.erase(c.after->key());
    for (auto& key : gone)
      erase(key);
  }
  for (auto& c : u.changes) {
    if (c.after)
      of_pods ? graph.put_pod(*c.after) : graph.put_volume(*c.after);
    else if (c.before)
      erase(c.before->key());
  }
}

const std::vector<api::group_resource>& reference_view::types() {
  static const std::vector<api::group_resource> all{{"", "pods"}, {"", "persistentvolumes"}};
  return all;
}

bool reference_view::takes(const api::group_resource& type) {
  return std::ranges::find(types(), type) != types().end();
}

void reference_view::apply(const informer::update& update) {
  update_graph(graph, update);
  known.insert(update.type);
}

} // namespace troupe::actors::apiserver
