#include "actors/controller_manager/bindings.hpp"
#include "actors/framework/base/time_zones.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_index.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"
#include "policies/controller_manager/deployment/deployment.hpp"
#include "policies/controller_manager/disruption/disruption.hpp"
#include "policies/controller_manager/job/job.hpp"
#include "policies/controller_manager/job/job_census.hpp"
#include "policies/controller_manager/replica_set/replica_set.hpp"
#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include <set>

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

/// Whether a Deployment was updated without being scaled.
bool keeps_replica_count(const informer::change& c) {
  if (!c.before || !c.after || c.before->is_partial() || c.after->is_partial()) return false;
  return c.before->uid() == c.after->uid() &&
         appsv1::deployment(*c.before).spec().replicas() == appsv1::deployment(*c.after).spec().replicas();
}

/// Nodes tell that they are alive all the time. Only what decides about pods matters here.
bool offers_the_same_place(const api::object& a, const api::object& b) {
  return text::equal_json(a.labels(), b.labels()) &&
         text::equal_json(corev1::node(a).spec().taints().document(), corev1::node(b).spec().taints().document());
}

void sets_of_node(const informer::change& c, const api::object_table& sets, controllers::daemon_index& index,
                  const enqueue& add) {
  if (sets.empty() || (c.before && c.after && offers_the_same_place(*c.before, *c.after))) return;
  for (auto& set : sets) {
    controllers::daemon_places places(*set);
    controllers::daemon_places::verdict nowhere;
    if ((c.before ? places.on(*c.before) : nowhere) == (c.after ? places.on(*c.after) : nowhere)) continue;
    if (auto* known = index.find(*set)) known->node_changed(std::string((c.after ? c.after : c.before)->name()));
    add(set->key());
  }
}

/// Whether the object was deleted, replaced or given another spec.
bool ends_generation(const informer::change& c) {
  return c.before &&
         (!c.after || c.before->uid() != c.after->uid() || c.before->generation() != c.after->generation());
}

bool is_scalable(const policies::schema::descriptor& type) {
  return type.custom && type.namespaced && type.find_subresource("scale");
}

std::vector<api::group_resource> scalable_types(const policies::schema::registry& types) {
  std::set<api::group_resource> out;
  for (auto& type : types.all())
    if (is_scalable(type)) out.insert(type.storage);
  return {out.begin(), out.end()};
}

binding replicated(std::string name, const api::group_resource& owners, std::string_view kind,
                   decltype(&controllers::plan_replica_set) plan) {
  const auto tally = std::make_shared<controllers::replica_tally>();
  return {.name = std::move(name),
          .types = {owners, pods},
          .keys =
              [=](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == pods) {
                  tally->pod_changed(c.before.pointer().get(), c.after.pointer().get());
                  return owners_of_change(c, kind, view.of(owners), add);
                }
                if (ends_generation(c)) tally->forget(*c.before);
                own_key(c, add);
              },
          .plan = [=](const tables& view, const api::object_key& key,
                      api::time_point now) { return plan({view.of(owners), view.of(pods), tally.get()}, key, now); },
          .on_replace = [tally] { *tally = {}; }};
}

} // namespace

void owners_of_change(const informer::change& c, std::string_view kind, const api::object_table& owners,
                      const enqueue& add) {
  auto before = owner_of(c.before, kind), after = owner_of(c.after, kind);
  if (before && before != after) add(*before);
  if (after) add(*after);
  if (!controllers::is_new_orphan(c.before.pointer().get(), c.after.pointer().get())) return;
  for (auto& owner : owners.in_namespace(c.after->ns()))
    if (controllers::may_select(*owner, *c.after)) add(owner->key());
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

binding replica_set() { return replicated("replicaset", replica_sets, "ReplicaSet", controllers::plan_replica_set); }

binding replication_controller() {
  return replicated("replication", replication_controllers, "ReplicationController",
                    controllers::plan_replication_controller);
}

binding disruption(environment_ptr env) {
  const auto tally = std::make_shared<controllers::budget_tally>();
  return {
      .name = "disruption",
      .types = {controllers::budgets_type, pods, deployments, replica_sets, replication_controllers, stateful_sets},
      .keys =
          [tally](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == controllers::budgets_type) {
              if (ends_generation(c)) tally->forget(c.before->key());
              own_key(c, add);
            } else if (type == pods) {
              if (const auto key = c.after ? controllers::disruption_target_key(*c.after) : std::nullopt) add(*key);
              const auto& budgets = view.of(controllers::budgets_type);
              std::ranges::for_each(tally->pod_changed(c.before.pointer(), c.after.pointer(), budgets), add);
            } else if (!c.before || ends_generation(c) || c.before->is_partial()) {
              // Only the replica count of a workload matters, and a change of it raises the generation.
              if (type == deployments && keeps_replica_count(c)) return;
              for (auto& budget : view.of(controllers::budgets_type).in_namespace((c.after ? c.after : c.before)->ns()))
                add(budget->key());
            }
          },
      .plan =
          [env = std::move(env), tally](const tables& view, const api::object_key& key, api::time_point now) {
            const auto types = env->types();
            std::vector<controllers::scalable_type> custom;
            for (auto& type : types->all())
              if (is_scalable(type)) custom.push_back({type.gvk, type.scale().wanted, &view.of(type.storage)});
            controllers::disruption_view all{view.of(controllers::budgets_type), view.of(pods), view.of(deployments),
                                             view.of(replica_sets), view.of(replication_controllers),
                                             view.of(stateful_sets), custom, tally.get()};
            return controllers::plan_disruption_budget(all, key, now);
          },
      .more_types = scalable_types,
      .on_replace = [tally] { *tally = {}; }};
}

binding stateful_set() {
  return {
      .name = "statefulset",
      .types = {stateful_sets, pods, controllers::claims_type, controllers::revisions_type},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == stateful_sets) return own_key(c, add);
            auto& any = c.after ? c.after : c.before;
            if (type == controllers::claims_type) {
              // Most claims have no owner; the name tells whose they are.
              for (auto& set : view.of(stateful_sets).in_namespace(any->ns()))
                if (controllers::is_claim_of(*set, any->name())) add(set->key());
              return;
            }
            owners_of_change(c, "StatefulSet", view.of(stateful_sets), add);
            // Whoever had the name: a pod that goes makes room for the set's own.
            auto identity = controllers::stateful_identity_of(any->name());
            if (type == pods && !c.after && identity) add({std::string(any->ns()), std::string(identity->set)});
          },
      .plan =
          [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_stateful_set(
              {view.of(stateful_sets), view.of(pods), view.of(controllers::claims_type),
               view.of(controllers::revisions_type)}, key, now);
          }};
}

binding daemon_set() {
  // A new controller forgets how long to wait after failures, as Kubernetes' does.
  auto backoff = std::make_shared<controllers::daemon_backoff>();
  const auto index = std::make_shared<controllers::daemon_index>();
  return {.name = "daemonset",
          .types = {controllers::daemon_sets_type, pods, nodes, controllers::revisions_type},
          .keys =
              [=](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto& sets = view.of(controllers::daemon_sets_type);
                if (type == pods) index->pod_changed(c.before.pointer().get(), c.after.pointer().get());
                if (type == controllers::daemon_sets_type && ends_generation(c)) index->forget(*c.before);
                if (type == controllers::daemon_sets_type)
                  own_key(c, add);
                else if (type == nodes)
                  sets_of_node(c, sets, *index, add);
                else if (type != controllers::revisions_type || c.before ||
                         !controllers::is_copy(*c.after, view.of(controllers::revisions_type)))
                  owners_of_change(c, "DaemonSet", sets, add);
              },
          .plan =
              [=](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_daemon_set({view.of(controllers::daemon_sets_type), view.of(pods),
                                                     view.of(nodes), view.of(controllers::revisions_type), index.get()},
                                                    key, *backoff, now);
              },
          .on_replace = [index] { *index = {}; }};
}

binding job() {
  // A new controller forgets how long to wait after failures whose pods are gone, as Kubernetes' does.
  auto memory = std::make_shared<controllers::job_memory>();
  return {.name = "job",
          .types = {controllers::jobs_type, pods},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                controllers::job_view all{view.of(controllers::jobs_type), view.of(pods)};
                if (type == pods) {
                  owners_of_change(c, "Job", all.jobs, add);
                  if (c.after && controllers::is_stray_pod(all, *c.after)) add(controllers::stray_pod_key(*c.after));
                  return;
                }
                own_key(c, add);
                if (c.after && !controllers::is_finished_job(*c.after)) return;
                auto& any = c.after ? c.after : c.before;
                for (auto& pod : all.pods.controlled_by(any->ns(), any->uid()))
                  if (controllers::is_tracked(*pod)) add(controllers::stray_pod_key(*pod));
              },
          .plan =
              [memory](const tables& view, const api::object_key& key, api::time_point now) {
                controllers::job_view all{view.of(controllers::jobs_type), view.of(pods)};
                if (controllers::is_stray_pod_key(key)) return controllers::plan_stray_pod(all, key, now);
                return controllers::plan_job(all, key, *memory, now);
              },
          .creates_pods_once = true};
}

binding cron_job(std::string default_zone) {
  return {.name = "cronjob",
          .types = {controllers::cron_jobs_type, controllers::jobs_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == controllers::cron_jobs_type) return own_key(c, add);
                // Jobs without owner are never adopted.
                auto& any = c.after ? c.after : c.before;
                if (any->controller_owner()) owners_of_change(c, "CronJob", view.of(controllers::cron_jobs_type), add);
              },
          .plan =
              [zone = std::move(default_zone)](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_cron_job(
                    {view.of(controllers::cron_jobs_type), view.of(controllers::jobs_type), load_time_zone, zone}, key,
                    now);
              }};
}

} // namespace troupe::actors::controller
