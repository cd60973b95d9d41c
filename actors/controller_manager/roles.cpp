#include "actors/controller_manager/bindings.hpp"
#include "policies/controller_manager/api_config/role_aggregation.hpp"

namespace troupe::actors::controller {

binding role_aggregation() {
  static const api::group_resource cluster_roles{"rbac.authorization.k8s.io", "clusterroles"};
  return {.name = "clusterrole-aggregation",
          .types = {cluster_roles},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto *before = c.before.pointer().get(), *after = c.after.pointer().get();
                for (auto& key : controllers::aggregated_by(view.of(type), before, after))
                  add(key);
              },
          .plan = [](const tables& view, const api::object_key& key,
                     api::time_point) { return controllers::plan_role_aggregation(view.of(cluster_roles), key); }};
}

} // namespace troupe::actors::controller
