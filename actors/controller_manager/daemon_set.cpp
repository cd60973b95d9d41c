#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_history.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_pod.hpp"

namespace troupe::actors::controller {

namespace {

/// Nodes tell that they are alive all the time. Only what decides about pods matters here.
bool offers_the_same_place(const api::object& a, const api::object& b) {
  return a.labels() == b.labels() &&
         corev1::node(a).spec().taints().document() == corev1::node(b).spec().taints().document();
}

void sets_of_node(const informer::change& c, const api::object_table& sets, const enqueue& add) {
  if (sets.empty() || (c.before && c.after && offers_the_same_place(*c.before, *c.after))) return;
  for (auto& set : sets) {
    controllers::daemon_places places(*set);
    controllers::daemon_places::verdict nowhere;
    if ((c.before ? places.on(*c.before) : nowhere) != (c.after ? places.on(*c.after) : nowhere)) add(set->key());
  }
}

} // namespace

binding daemon_set() {
  // A new controller forgets how long to wait after failures, as Kubernetes' does.
  auto backoff = std::make_shared<controllers::daemon_backoff>();
  return {.name = "daemonset",
          .types = {controllers::daemon_sets_type, pods, nodes, controllers::revisions_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto& sets = view.of(controllers::daemon_sets_type);
                if (type == controllers::daemon_sets_type)
                  own_key(c, add);
                else if (type == nodes)
                  sets_of_node(c, sets, add);
                else if (type != controllers::revisions_type || c.before ||
                         !controllers::is_copy(*c.after, view.of(controllers::revisions_type)))
                  owners_of_change(c, "DaemonSet", sets, add);
              },
          .plan =
              [backoff](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_daemon_set({view.of(controllers::daemon_sets_type), view.of(pods),
                                                     view.of(nodes), view.of(controllers::revisions_type)},
                                                    key, *backoff, now);
              }};
}

} // namespace troupe::actors::controller
