#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_claims.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_history.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"

namespace troupe::actors::controller {

binding stateful_set() {
  static const api::group_resource sets{"apps", "statefulsets"};
  return {
      .name = "statefulset",
      .types = {sets, pods, controllers::claims_type, controllers::revisions_type},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == sets) return own_key(c, add);
            auto& any = c.after ? c.after : c.before;
            if (type == controllers::claims_type) {
              // Most claims have no owner; the name tells whose they are.
              for (auto& set : view.of(sets).in_namespace(any->ns()))
                if (controllers::is_claim_of(*set, any->name())) add(set->key());
              return;
            }
            owners_of_change(c, "StatefulSet", view.of(sets), add);
            // Whoever had the name: a pod that goes makes room for the set's own.
            auto identity = controllers::stateful_identity_of(any->name());
            if (type == pods && !c.after && identity) add({std::string(any->ns()), std::string(identity->set)});
          },
      .plan =
          [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_stateful_set(
              {view.of(sets), view.of(pods), view.of(controllers::claims_type), view.of(controllers::revisions_type)},
              key, now);
          }};
}

} // namespace troupe::actors::controller
