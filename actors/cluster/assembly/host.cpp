#include "actors/cluster/assembly/host.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/capacity/monitor.hpp"
#include "actors/cloud_controller/component.hpp"
#include "actors/cluster/assembly/api_endpoints.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/assembly/fitness_monitor.hpp"
#include "actors/cluster/assembly/placement.hpp"
#include "actors/controller_manager/component.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/framework/types/interface.hpp"
#include "actors/metrics/component.hpp"
#include "actors/proxy/component.hpp"
#include "actors/scheduler/component.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/framework/grants.hpp"
#include "policies/framework/health/problems/resource_types_outdated.hpp"
#include "policies/framework/health/problems/resource_types_unreadable.hpp"
#include "policies/framework/residency.hpp"
#include <algorithm>
#include <caf/binary_deserializer.hpp>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
using supervisor::child_spec;

child_list controllers(const cluster_config& config, const environment_ptr& env,
                       const directory::directory_actor& directory, const reloadable<std::string>& authority_pem) {
  auto out = controller::make_children(config, env, directory, authority_pem);
  const api_endpoints_config endpoints{
      .node_id = config.node_id, .service = kubernetes_service(config), .fitness = env->fitness()};
  out.push_back(child_of("api_endpoints", api_endpoints, directory, endpoints));
  if (config.minimal_controllers) return out;
  add_children(out, proxy::make_controllers(config, env, directory));
  add_children(out, cloud::make_controllers(config, env, directory));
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

/// Returns one election for each of the controller manager, the cloud controller and the scheduler that the host runs.
std::vector<child_spec> elected_components(const cluster_config& config, const host_parts& parts) {
  const auto& env = parts.node.env;
  const auto& directory = parts.node.directory;
  std::vector<child_spec> out;
  const bool has_cloud =
      config.runs(component::cloud_controller) && !cloud::make_children(config, env, directory).empty();
  const bool shares_lease = has_cloud && config.runs(component::controller_manager) && !config.cloud_has_lease;
  if (config.runs(component::controller_manager)) {
    const auto manager = [config, env, shares_lease, pem = parts.authority_pem](const auto& gate) {
      auto children = controllers(config, env, gate, pem);
      if (shares_lease) add_children(children, cloud::make_children(config, env, gate));
      return children;
    };
    out.push_back(elect(component::controller_manager, manager, config, env, directory));
  }
  if (has_cloud && !shares_lease) {
    const auto cloud = [config, env](const auto& gate) { return cloud::make_children(config, env, gate); };
    out.push_back(elect(component::cloud_controller, cloud, config, env, directory));
  }
  if (config.runs(component::scheduler)) {
    const auto schedule = [config, env](const auto& gate) { return scheduler::make_children(config, env, gate); };
    out.push_back(elect(component::scheduler, schedule, config, env, directory));
  }
  return out;
}

namespace {

using policies::cluster::cache_view;

/// Provides the role "types" from an API server on another host.
struct type_mirror_state {
  static inline const char* name = "type_mirror";
  using self_pointer = stateful<type_mirror_state, publisher_actor::base>*;
  explicit type_mirror_state(self_pointer s) : self(s) {}

  task<> fetch();
  void publish(const std::string& bytes);

  self_pointer self;
  environment_ptr env;
  node_api::type_set_actor source; ///< Replaced at each change of the types
  bool fetching = false;
  std::vector<caf::actor> subscribers;
};

task<> type_mirror_state::fetch() {
  constexpr caf::timespan timeout = std::chrono::seconds(10);
  constexpr caf::timespan retry_delay = std::chrono::milliseconds(200);
  if (std::exchange(fetching, true)) co_return;
  node_api::type_set_actor requested;
  try {
    while (source && source != requested) {
      requested = source;
      const node_api::type_set_client server(self->core(), requested, timeout);
      const auto bytes = co_await server.read();
      publish(bytes);
    }
  } catch (const request_error& error) {
    health::reporter(*self).raise(health::resource_types_outdated, {},
                                  "cannot get the resource types: " + text_of(error.cause()));
    self->after("fetch", retry_delay, [this] { start_task(fetch()); });
  }
  fetching = false;
}

void type_mirror_state::publish(const std::string& bytes) {
  caf::binary_deserializer reader(self->system(), bytes.data(), bytes.size());
  types::type_set set;
  if (const auto error = inspect(static_cast<caf::deserializer&>(reader), set))
    return health::reporter(*self).raise(health::resource_types_unreadable, {},
                                         "cannot decode the resource types: " + text_of(error));
  health::reporter(*self).clear(health::resource_types_outdated);
  env->serve(set.types);
  for (const auto& subscriber : subscribers)
    actors::notify(subscriber, changed_atom::value, set);
}

publisher_actor::behavior_type type_mirror(type_mirror_state::self_pointer self, const environment_ptr& env,
                                           const directory::directory_actor& directory) {
  auto& s = self->state;
  s.env = env;
  self->set_down_handler([&s](caf::down_msg& down) {
    std::erase_if(s.subscribers, [&](const auto& each) { return each.address() == down.source; });
  });
  dependencies(self, directory).bind(roles::type_set_source, s.source, [&s] { start_task(s.fetch()); });
  directory::offer(directory, roles::resource_types, self);
  tell_state(self, [&s] {
    return api::json::object{{"source", static_cast<bool>(s.source)},
                             {"types", s.env->types()->all().size()},
                             {"subscribers", s.subscribers.size()}};
  });
  return {
      [&s](watch_atom, const caf::actor& subscriber) {
        s.self->monitor(subscriber);
        s.subscribers.push_back(subscriber);
        actors::notify(subscriber, changed_atom::value, types::type_set{s.env->types()});
      },
  };
}

child_spec informer_for(const policies::cluster::cache_grant& grant, const policies::schema::registry& types,
                        const std::shared_ptr<memory_budget>& budget, bool has_kubelet,
                        const directory::directory_actor& directory) {
  informer::informer_config config{.type = api::parse_group_resource(grant.type)};
  config.retry_delay = std::chrono::milliseconds(50);
  config.cache_role = grant.role();
  config.paged = true;
  config.budget = budget;
  config.credit = 16;
  // The largest object takes over 10 s at 1 Mbit/s. A lost link fails a request at once.
  config.timeout = std::chrono::seconds(30);
  if (policies::residency::allows_partial(config.type, types)) {
    config.credit = 8; // Each batch can have an object of the maximum size.
    // A kubelet needs Secrets and ConfigMaps while the control plane is unreachable.
    config.drops_bodies = !has_kubelet || !config.type.group.empty();
  }
  config.resumes = grant.view != cache_view::own && !node_api::is_excerpt(config.type);
  auto out = child_of("informer/" + grant.type, informer::informer, config, directory);
  // An informer with the node's own pods has stopped before a scheduler starts.
  out.variant = config.cache_role + (config.drops_bodies ? " partial" : "");
  return out;
}

} // namespace

/// Returns the children that stand in for the API server on a host without one: an informer for each type that the
/// host's components follow and, for the controller manager, a copy of the resource types.
std::vector<child_spec> remote_api(const cluster_config& config, const environment_ptr& env,
                                   const directory::directory_actor& directory) {
  std::vector<child_spec> out;
  if (config.runs(component::controller_manager)) out.push_back(child_of("types", type_mirror, env, directory));
  for (const auto& grant : policies::cluster::cache_grants(config.running(), *env->types()))
    out.push_back(informer_for(grant, *env->types(), env->memory(), config.runs(component::kubelet), directory));
  return out;
}

namespace {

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

child_spec fitness_child(const cluster_config& config, const node_parts& node) {
  const policies::cluster::node_identity own{config.node_id, config.node_name, config.control_plane};
  return {.name = "fitness_monitor", .make = [node, own](caf::event_based_actor* parent) {
            return spawn_fitness_monitor(*parent, node.env, node.directory, own);
          }};
}

child_spec capacity_child(const cluster_config& config, const host_parts& parts,
                          const capacity::disk_monitor_config& disk) {
  const capacity::capacity_config settings{.node_id = config.node_id,
                                           .node_name = config.node_name,
                                           .serves_api = config.runs(component::apiserver),
                                           .has_store = config.runs(component::store) && config.sync,
                                           .options = config.options.get<capacity::capacity_options>(),
                                           .probe = parts.machine_capacity,
                                           .store = disk.probe ? disk.store : nullptr};
  return {.name = "capacity_monitor", .make = [node = parts.node, settings](caf::event_based_actor* parent) {
            return capacity::spawn_capacity_monitor(*parent, node.env, node.directory, settings);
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
  const capacity::disk_monitor_config monitored_disk{config.node_name, config.runs(component::store), parts.data_disk};
  if (parts.machine_capacity) out.push_back(capacity_child(config, parts, monitored_disk));
  out.push_back(fitness_child(config, parts.node));
  if (parts.data_disk) out.push_back(capacity::disk_monitor_child(parts.node.env, monitored_disk));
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

link::links_config links_of(const cluster_config& config, const directory::directory_actor& directory,
                            const memory_budget& budget) {
  const node_api::node_api_config limits{.call_bytes_max = budget.share(128, 2 << 20, 64 << 20)};
  link::links_config out;
  out.self = {config.node_id, config.node_name, config.control_plane};
  if (config.runs(component::apiserver))
    out.make_node_api = [directory, limits](caf::actor_system& system, const policies::cluster::node_identity& peer,
                                            node_api::offer_function offer) {
      return node_api::spawn_node_api(system, directory, peer.name, std::move(offer), limits);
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
