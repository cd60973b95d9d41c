#include "actors/controller_manager/bindings.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/deployment/deployment.hpp"
#include "policies/controller_manager/disruption/disruption.hpp"
#include "policies/controller_manager/replica_set/replica_set.hpp"

namespace troupe::actors::controller {

namespace {

const api::group_resource deployments{"apps", "deployments"}, replica_sets{"apps", "replicasets"},
    replication_controllers{"", "replicationcontrollers"}, stateful_sets{"apps", "statefulsets"};

/// The key of the controlling owner, if it is of that kind.
std::optional<api::object_key> owner_of(const object_handle& object, std::string_view kind) {
  const auto owner = object ? controllers::controller_of(*object) : metav1::owner_reference();
  if (owner.kind() != kind) return std::nullopt;
  return api::object_key{std::string(object->ns()), std::string(owner.name())};
}

} // namespace

void owners_of_change(const informer::change& c, std::string_view kind, const api::object_table& owners,
                      const enqueue& add) {
  auto before = owner_of(c.before, kind), after = owner_of(c.after, kind);
  if (before && before != after) add(*before);
  if (after) add(*after);
  if (c.after && !c.after->controller_owner())
    for (auto& o : owners.in_namespace(c.after->ns())) add(o->key());
}

void own_key(const informer::change& c, const enqueue& add) { add((c.after ? c.after : c.before)->key()); }

binding deployment() {
  return {
      .name = "deployment",
      .types = {deployments, replica_sets, pods},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == deployments) return own_key(c, add);
            if (type == replica_sets) return owners_of_change(c, "Deployment", view.of(deployments), add);
            // Recreate waits for the last pod of the old template to go.
            if (c.after) return;
            if (auto set = owner_of(c.before, "ReplicaSet"))
              if (auto owner = owner_of(view.of(replica_sets).find(*set), "Deployment")) add(*owner);
          },
      .plan =
          [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_deployment({view.of(deployments), view.of(replica_sets), view.of(pods)}, key, now);
          }};
}

binding replica_set() {
  return {.name = "replicaset",
          .types = {replica_sets, pods},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == replica_sets) return own_key(c, add);
                owners_of_change(c, "ReplicaSet", view.of(replica_sets), add);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_replica_set({view.of(replica_sets), view.of(pods)}, key, now);
              }};
}

binding replication_controller() {
  return {.name = "replication",
          .types = {replication_controllers, pods},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == replication_controllers) return own_key(c, add);
                owners_of_change(c, "ReplicationController", view.of(replication_controllers), add);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_replication_controller({view.of(replication_controllers), view.of(pods)}, key,
                                                                now);
              }};
}

binding disruption() {
  return {
      .name = "disruption",
      .types = {controllers::budgets_type, pods, deployments, replica_sets, replication_controllers, stateful_sets},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == controllers::budgets_type) return own_key(c, add);
            auto& any = c.after ? c.after : c.before;
            auto concerned = [&](const api::object& budget) {
              if (type == pods)
                return (c.before && controllers::protects(budget, *c.before)) ||
                       (c.after && controllers::protects(budget, *c.after));
              // Only the size of a workload matters, and all four kinds keep it in the same field.
              const auto size = [](appsv1::replica_set workload) { return workload.spec().replicas().value_or(0); };
              return !c.before || !c.after || size(*c.before) != size(*c.after);
            };
            for (auto& budget : view.of(controllers::budgets_type).in_namespace(any->ns()))
              if (concerned(*budget)) add(budget->key());
          },
      .plan =
          [](const tables& view, const api::object_key& key, api::time_point now) {
            controllers::disruption_view all{view.of(controllers::budgets_type), view.of(pods), view.of(deployments),
                                             view.of(replica_sets), view.of(replication_controllers),
                                             view.of(stateful_sets)};
            return controllers::plan_disruption_budget(all, key, now);
          }};
}

} // namespace troupe::actors::controller
