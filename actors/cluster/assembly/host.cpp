#include "actors/cluster/assembly/host.hpp"
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/cluster/assembly/controllers.hpp"
#include "actors/cluster/assembly/placement.hpp"
#include "actors/cluster/assembly/remote_api.hpp"
#include "actors/cluster/capacity/monitor.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/metrics/component.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/framework/grants.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
using supervisor::child_spec;

struct readiness_state {
  static inline const char* name = "readiness";
};

/// Calls `ready` when the store or the API server is available, and exits.
task_actor::behavior_type readiness(stateful<readiness_state, task_actor::base>* self,
                                    const directory::directory_actor& directory, bool awaits_store,
                                    const std::function<void()>& ready) {
  const auto await_role = [&](const auto& role) {
    dependencies(self, directory).watch(role, [self, ready](const auto& provider) {
      if (!provider) return;
      ready();
      self->quit();
    });
    tell_state(self, [name = role.name()] { return api::json::object{{"waitsFor", name}}; });
  };
  if (awaits_store)
    await_role(roles::store_shard(0));
  else
    await_role(roles::api_server);
  return no_messages();
}

child_spec event_recorder(const node_parts& p) {
  return {.name = "events", .make = [p](caf::event_based_actor* parent) {
            *p.recorder = parent->spawn(events::recorder, p.env, p.directory, events::recorder_config{});
            directory::offer(p.directory, roles::event_recorder, *p.recorder);
            return *p.recorder;
          }};
}

/// Hosts with an elected component save nothing, because it shares their informers and must never see outdated objects.
child_spec offline_state_of(const cluster_config& config, const host_parts& parts) {
  using policies::cluster::cache_grant;
  const auto grants = policies::cluster::cache_grants(config.running(), *parts.node.env->types());
  if (config.runs(component::apiserver) || grants.empty() ||
      std::ranges::count(grants, policies::cluster::cache_view::complete, &cache_grant::view) > 0)
    return kubelet::discard_offline_state(parts.offline.disk);
  const auto owner = fmt::format("{}/{}", config.cluster_id, config.node_id);
  kubelet::offline_config settings{parts.offline, owner, config.node_name, {}};
  for (const auto& grant : grants)
    settings.types.push_back(api::parse_group_resource(grant.type));
  return kubelet::offline_state(parts.node.env, parts.node.directory, std::move(settings));
}

/// Returns the children that start and stop with the placement, while the process keeps running.
std::vector<child_spec> movable_children(const cluster_config& config, const host_parts& parts) {
  const auto& env = parts.node.env;
  const auto& directory = parts.node.directory;
  std::vector<child_spec> out;
  if (!config.runs(component::apiserver)) out = remote_api(config, env, directory);
  if (parts.offline.disk) out.push_back(offline_state_of(config, parts));
  if (config.runs(component::metrics)) add_children(out, metrics::make_children(config, directory));
  if (!env->memory()->controllers_paused()) add_children(out, elected_components(config, parts));
  if (parts.traffic) add_children(out, parts.traffic(config));
  return out;
}

child_spec components_supervisor(const directory::directory_actor& directory) {
  return {.name = "components", .make = [directory](caf::event_based_actor* parent) {
            caf::actor made = parent->spawn(supervisor::supervisor, supervisor::supervisor_config{"components", {}});
            directory::offer(directory, roles::component_supervisor, made);
            return made;
          }};
}

child_spec capacity_child(const cluster_config& config, const host_parts& parts) {
  const capacity_config settings{.node_id = config.node_id,
                                 .node_name = config.node_name,
                                 .serves_api = config.runs(component::apiserver),
                                 .has_store = config.runs(component::store) && config.sync,
                                 .options = config.options.get<capacity_options>(),
                                 .probe = parts.machine_capacity};
  return {.name = "capacity_monitor", .make = [node = parts.node, settings](caf::event_based_actor* parent) {
            return spawn_capacity_monitor(*parent, node.env, node.directory, settings);
          }};
}

} // namespace

std::vector<child_spec> assemble(const cluster_config& config, host_parts parts) {
  if (!parts.node.recorder) parts.node.recorder = std::make_shared<events::recorder_actor>();
  if (!parts.ready) parts.ready = [] {};
  const auto& directory = parts.node.directory;
  // Until the definitions are read, a type that is not there may still exist.
  parts.node.env->serve(policies::schema::registry::extended({.complete = false}));
  auto out = config.control_plane ? control_plane(config, parts) : std::vector<child_spec>{};
  if (parts.machine_capacity) out.push_back(capacity_child(config, parts));
  out.push_back(event_recorder(parts.node));
  if (!config.runs(component::apiserver)) {
    // An API server may be waiting for this host's store.
    const bool awaits_store = config.runs(component::store) && !config.worker;
    out.push_back(child_of("readiness", readiness, directory, awaits_store, parts.ready));
    out.back().restart = {.rule = policies::supervision::restart_rule::on_failure};
  }
  out.push_back(components_supervisor(directory));
  const placement_config settings{config, [parts](const cluster_config& now) { return movable_children(now, parts); },
                                  parts.restart};
  out.push_back({.name = "placement", .make = [directory, settings](caf::event_based_actor* parent) {
                   return spawn_placement(*parent, directory, settings);
                 }});
  add_children(out, nodes(config, parts.node));
  return out;
}

link::links_config links_of(const cluster_config& config, const directory::directory_actor& directory) {
  link::links_config out;
  out.self = {config.node_id, config.node_name, config.control_plane};
  if (config.runs(component::apiserver))
    out.make_node_api = [directory](caf::actor_system& system, const policies::cluster::node_identity& peer,
                                    node_api::offer_function offer) {
      return node_api::spawn_node_api(system, directory, peer.name, std::move(offer));
    };
  return out;
}

cluster_config with_placement(cluster_config config, const node_list& nodes) {
  auto others = nodes;
  const auto own = std::ranges::find(others, config.node_id, &policies::cluster::node_record::id);
  if (own == others.end()) return config;
  if (own->placed && !own->removed && own->placed->generation >= config.generation) {
    config.place(own->placed->components);
    config.generation = own->placed->generation;
  }
  others.erase(own);
  config.disabled_in_cluster = policies::cluster::disabled_in(others);
  config.cloud_has_lease =
      policies::cluster::lease_owner(component::cloud_controller, nodes) == component::cloud_controller;
  return config;
}

} // namespace troupe::actors::cluster
