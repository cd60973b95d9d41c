#include "actors/cluster/assembly/controllers.hpp"
#include "actors/cluster/assembly/api_endpoints.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/cluster/assembly/cloud_parts.hpp"
#include "actors/cluster/assembly/traffic_controllers.hpp"
#include "actors/controller_manager/autoscaler.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "actors/controller_manager/stock_nodes.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/scheduler/scheduler.hpp"

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
using supervisor::child_spec;

controller::node_control node_control(const node_loss_config& c) {
  return {.lifecycle = {.grace = std::chrono::milliseconds(c.monitor_grace_ms),
                        .startup_grace = std::chrono::milliseconds(c.startup_grace_ms)},
          .rates = {.node_eviction_rate = c.eviction_rate,
                    .secondary_node_eviction_rate = c.secondary_eviction_rate,
                    .unhealthy_zone_threshold = c.unhealthy_zone_threshold,
                    .large_cluster_size_threshold = c.large_cluster_size_threshold}};
}

/// Suites that were written for envtest delete a namespace and then remove its finalizer themselves, without retrying
/// on a conflict. As in Kubernetes, the controller therefore leaves the namespace alone at first.
controller::binding with_grace_period(controller::binding namespace_deletion) {
  namespace_deletion.plan = [plan = namespace_deletion.plan](const controller::tables& view, const api::object_key& key,
                                                             api::time_point now) {
    const auto ns = view.of({"", "namespaces"}).find(key);
    const auto deleted = ns ? api::parse_time(api::string_at(ns->metadata(), {"deletionTimestamp"})) : std::nullopt;
    const auto due = deleted ? *deleted + std::chrono::seconds(5) : now;
    if (now >= due) return plan(view, key, now);
    policies::controllers::plan later;
    later.look_again_after(due - now);
    return later;
  };
  return namespace_deletion;
}

/// Returns the controllers that are part of kube-apiserver in Kubernetes, and those that deletions wait for.
std::vector<child_spec> minimal_controllers(const cluster_config& config, const environment_ptr& env,
                                            const directory::directory_actor& directory) {
  std::vector<child_spec> out;
  for (auto make : {controller::definition_names, controller::definition_removal, controller::service_addresses,
                    controller::flow_configuration, controller::event_expiry, controller::claim_protection,
                    controller::volume_protection})
    out.push_back(controller_child(env, directory, make));
  out.push_back(controller_child(env, directory, [env, waits = config.minimal_controllers] {
    return waits ? with_grace_period(controller::namespace_deletion(env)) : controller::namespace_deletion(env);
  }));
  out.push_back({.name = "api_endpoints", .make = [directory, config](caf::event_based_actor* parent) {
                   api_endpoints_config c{.node_id = config.node_id, .service = kubernetes_service(config)};
                   return caf::actor(parent->spawn(api_endpoints, directory, std::move(c)));
                 }});
  out.push_back(child_of("controller/garbage-collector", controller::garbage_collector, env, directory,
                         controller::controller_config{}));
  return out;
}

std::vector<child_spec> controllers(const cluster_config& config, const environment_ptr& env,
                                    const directory::directory_actor& directory, const std::string& authority_pem) {
  auto out = minimal_controllers(config, env, directory);
  if (config.minimal_controllers) return out;
  const auto add = [&](std::function<controller::binding()> make) {
    out.push_back(controller_child(env, directory, std::move(make)));
  };
  for (auto make : {controller::deployment,
                    controller::replica_set,
                    controller::replication_controller,
                    controller::endpoints,
                    controller::endpoint_slices,
                    controller::mirrored_endpoints,
                    controller::service_account,
                    controller::pod_gc,
                    controller::resource_quota,
                    controller::role_aggregation,
                    controller::stateful_set,
                    controller::daemon_set,
                    controller::job,
                    controller::cron_job,
                    controller::ephemeral_volumes,
                    controller::volume_attachments,
                    controller::node_ttl,
                    controller::unused_tokens,
                    controller::bootstrap_tokens,
                    controller::resource_claims})
    add(make);
  add([env] { return controller::disruption(env); });
  add([env] { return controller::policy_status(env); });
  for (auto& child : traffic_controllers(config, env, directory))
    out.push_back(std::move(child));
  add([nodes = node_control(config.node_loss)] { return controller::node_lifecycle(nodes); });
  add([nodes = node_control(config.node_loss)] { return controller::taint_eviction(nodes.lifecycle); });
  add([pem = authority_pem] { return controller::root_certificate(pem); });
  add([pem = authority_pem] { return controller::cluster_info(pem); });
  add([cidr = config.cluster_cidr] { return controller::pod_cidrs(cidr); });
  for (auto make : {controller::persistent_volumes, controller::local_class})
    add([make, enabled = !disables_for_cluster(config, component::local_storage)] { return make(enabled); });
  out.push_back(child_of("controller/horizontal-pod-autoscaler", controller::horizontal_autoscaler, env, directory,
                         controller::autoscaler_settings{}));
  return out;
}

child_spec elect(component owner, election::children_factory children, const cluster_config& config,
                 const environment_ptr& env, const directory::directory_actor& directory) {
  std::string variant;
  for (const auto& child : children(directory))
    variant += child.name + ":" + child.variant + ",";
  const auto& info = policies::cluster::info_of(owner);
  election::election_config settings;
  settings.rules.lease = info.lease;
  settings.rules.identity = config.node_name;
  settings.who = apiserver::component(info.user);
  settings.node_id = config.node_id;
  settings.component = owner;
  settings.children = std::move(children);
  auto out = child_of("election/" + settings.rules.lease, election::election, env, directory, settings);
  out.variant = std::move(variant);
  if (owner != component::scheduler) out.variant += to_text(config.disabled | config.disabled_in_cluster);
  return out;
}

} // namespace

child_spec controller_child(const environment_ptr& env, const directory::directory_actor& directory,
                            std::function<controller::binding()> make) {
  auto name = "controller/" + make().name;
  return {.name = std::move(name), .make = [env, directory, make = std::move(make)](caf::event_based_actor* parent) {
            return caf::actor(
                parent->spawn(controller::controller, make(), env, directory, controller::controller_config{}));
          }};
}

std::vector<child_spec> elected_components(const cluster_config& config, const host_parts& parts) {
  const auto& env = parts.node.env;
  const auto& directory = parts.node.directory;
  std::vector<child_spec> out;
  const bool has_cloud = config.runs(component::cloud_controller) && !cloud_controllers(config, env, directory).empty();
  const bool shares_lease = has_cloud && config.runs(component::controller_manager) && !config.cloud_has_lease;
  if (config.runs(component::controller_manager)) {
    const auto manager = [config, env, shares_lease, pem = parts.authority_pem](const auto& gate) {
      auto children = controllers(config, env, gate, pem);
      if (shares_lease)
        for (auto& each : cloud_controllers(config, env, gate))
          children.push_back(std::move(each));
      return children;
    };
    out.push_back(elect(component::controller_manager, manager, config, env, directory));
  }
  if (has_cloud && !shares_lease) {
    const auto cloud = [config, env](const auto& gate) { return cloud_controllers(config, env, gate); };
    out.push_back(elect(component::cloud_controller, cloud, config, env, directory));
  }
  if (config.runs(component::scheduler)) {
    const auto schedule = [env](const directory::directory_actor& gate) {
      return std::vector{child_of("scheduler", scheduler::scheduler, env, gate, scheduler::scheduler_config{})};
    };
    out.push_back(elect(component::scheduler, schedule, config, env, directory));
  }
  return out;
}

} // namespace troupe::actors::cluster
