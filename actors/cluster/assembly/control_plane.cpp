#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/references.hpp"
#include "actors/apiserver/outbound/outbound.hpp"
#include "actors/apiserver/types/types.hpp"
#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/cluster/assembly/access_defaults.hpp"
#include "actors/cluster/assembly/api_endpoints.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/cluster/assembly/cloud_parts.hpp"
#include "actors/cluster/assembly/membership.hpp"
#include "actors/cluster/assembly/role_label.hpp"
#include "actors/cluster/assembly/runtime.hpp"
#include "actors/controller_manager/autoscaler.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/metrics/collector.hpp"
#include "actors/proxy/ingress/status.hpp"
#include "actors/proxy/interface/gateways.hpp"
#include "actors/scheduler/scheduler.hpp"
#include "actors/store/interface/transport.hpp"
#include "actors/store/member/autopilot.hpp"
#include "actors/store/member/store.hpp"
#include "actors/store/shards/mover.hpp"
#include "actors/store/shards/shards.hpp"
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>
#include <optional>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
using supervisor::child_spec;

constexpr std::string_view cache_prefix = "watch_cache/", informer_prefix = "informer/";

/// The watch cache of a type, or its informer: made when somebody asks for it, as most types are never used.
std::optional<child_spec> follower(const control_plane_parts& p, const std::string& role) {
  const bool cache = role.starts_with(cache_prefix);
  const auto type =
      api::parse_group_resource(std::string_view(role).substr((cache ? cache_prefix : informer_prefix).size()));
  if (!p.env->types()->find_stored(type)) return std::nullopt;
  if (!cache) return child_of(role, informer::informer, informer::informer_config{.type = type}, p.directory);
  watch_cache::watch_cache_config config;
  config.type = type;
  config.sharded = true;
  config.env = p.env;
  config.cipher = p.context->cipher;
  return child_of(role, watch_cache::watch_cache, std::move(config), p.directory);
}

struct cache_reaper_state {
  static inline const char* name = "cache_reaper";
};

/// Keeps the supervisor of caches and informers in step with the resource types.
caf::behavior cache_reaper(stateful<cache_reaper_state>* self, directory::directory_actor directory,
                           caf::actor_addr of) {
  // Watchers of a deleted type have this long to receive its last events.
  static constexpr caf::timespan grace = std::chrono::seconds(10);
  dependencies(self, directory).subscribe(types::types_role);
  tell_state(self, [of] { return api::json::object{{"supervisor", of.id()}}; });
  return {
      [=](changed_atom, const types::type_set&) {
        const auto caches = caf::actor_cast<caf::actor>(of);
        if (!caches) return;
        for (auto prefix : {cache_prefix, informer_prefix})
          self->send(directory, make_atom::value, std::string(prefix), caches);
        self->delayed_send(self, grace, tick_atom::value);
      },
      [=](tick_atom) {
        if (auto caches = caf::actor_cast<caf::actor>(of)) self->send(caches, remove_atom::value);
      },
  };
}

/// The store and what follows it.
std::vector<child_spec> data_path(const cluster_config& c, const control_plane_parts& p) {
  std::vector<child_spec> out;
  out.push_back({.name = "store", .make = [p, id = c.node_id](caf::event_based_actor* parent) {
                   auto carrier = parent->spawn(store::transport, p.directory, 0U);
                   store::store_dependencies with{p.env, p.files, caf::actor_cast<store::peer_actor>(carrier)};
                   auto shard = parent->spawn(store::store, std::move(with), p.store);
                   shard->attach_functor([carrier] { caf::anon_send_exit(carrier, caf::exit_reason::user_shutdown); });
                   for (auto& role : {std::string("store/0"), store::member_role(id)})
                     parent->send(p.directory, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(shard));
                   return caf::actor_cast<caf::actor>(shard);
                 },
                 // Only a new process can recover from a disk failure. After an exception, the store reloads its state.
                 .restart = {.rule = policies::supervision::restart_rule::on_failure,
                             .failures_max = 1,
                             .survives_exceptions = true}});
  out.push_back(child_of("shards", shards::shards, p.env, p.directory, shards::shards_config{.store = p.store}));
  out.push_back(child_of("mover", shards::mover, p.directory, shards::mover_config{}));
  // Until the definitions are read, a type that is not there may still exist.
  p.env->serve(policies::schema::registry::extended({.complete = false}));
  out.push_back(child_of("types", types::types, p.env, p.directory));
  const outbound::outbound_config front_proxy{p.front_proxy.certificate, p.front_proxy.key, runs_containers(c)};
  out.push_back(child_of("outbound", outbound::outbound, p.env, p.directory, front_proxy));
  out.push_back({.name = "caches", .make = [p](caf::event_based_actor* parent) {
                   supervisor::supervisor_config all{.name = "caches", .children = {}};
                   all.children.push_back({.name = "cache_reaper", .make = [p](caf::event_based_actor* own) {
                                             return caf::actor(own->spawn(cache_reaper, p.directory, own->address()));
                                           }});
                   all.on_demand = [p](const std::string& role) { return follower(p, role); };
                   auto caches = caf::actor(parent->spawn(supervisor::supervisor, std::move(all)));
                   for (auto prefix : {cache_prefix, informer_prefix})
                     parent->send(p.directory, make_atom::value, std::string(prefix), caches);
                   return caches;
                 }});
  return out;
}

controller::node_control node_control(const node_loss_config& c) {
  return {.lifecycle = {.grace = std::chrono::milliseconds(c.monitor_grace_ms),
                        .startup_grace = std::chrono::milliseconds(c.startup_grace_ms)},
          .rates = {.node_eviction_rate = c.eviction_rate,
                    .secondary_node_eviction_rate = c.secondary_eviction_rate,
                    .unhealthy_zone_threshold = c.unhealthy_zone_threshold,
                    .large_cluster_size_threshold = c.large_cluster_size_threshold}};
}

std::vector<child_spec> controllers(const cluster_config& config, const control_plane_parts& p) {
  std::vector<child_spec> out;
  auto add = [&](std::function<controller::binding()> make) {
    out.push_back({.name = "controller/" + make().name, .make = [p, make](caf::event_based_actor* parent) {
                     return caf::actor(parent->spawn(controller::controller, make(), p.env, p.directory,
                                                     controller::controller_config{}));
                   }});
  };
  for (auto make :
       {controller::deployment, controller::replica_set, controller::replication_controller, controller::endpoints,
        controller::endpoint_slices, controller::mirrored_endpoints,
        controller::service_account, controller::pod_gc, controller::resource_quota, controller::role_aggregation,
        controller::disruption, controller::stateful_set, controller::daemon_set, controller::job, controller::cron_job,
        controller::claim_protection, controller::volume_protection, controller::persistent_volumes,
        controller::ephemeral_volumes, controller::volume_attachments, controller::node_ttl, controller::unused_tokens,
        controller::bootstrap_tokens, controller::definition_names, controller::definition_removal,
        controller::resource_claims, controller::service_addresses})
    add(make);
  add(ingress::status_controller);
  add(controller::flow_configuration);
  add([env = p.env] { return controller::namespace_deletion(env); });
  add([env = p.env] { return controller::policy_status(env); });
  add(ingress::gateway_controller);
  add([nodes = node_control(config.node_loss)] { return controller::node_lifecycle(nodes); });
  add([nodes = node_control(config.node_loss)] { return controller::taint_eviction(nodes.lifecycle); });
  add([pem = p.authority_pem] { return controller::root_certificate(pem); });
  if (p.context->tokens)
    add([pem = p.authority_pem, tokens = p.context->tokens] {
      return controller::account_tokens(
          pem, [tokens](auto& account, auto secret) { return tokens->keep(account, secret); });
    });
  if (p.certificates.sign) add([maker = p.certificates] { return controller::signing_requests(maker); });
  out.push_back({.name = "api_endpoints", .make = [p, config](caf::event_based_actor* parent) {
                   api_endpoints_config c{.node_id = config.node_id, .service = kubernetes_service(config)};
                   return caf::actor(parent->spawn(api_endpoints, p.directory, std::move(c)));
                 }});
  out.push_back(child_of("controller/garbage-collector", controller::garbage_collector, p.env, p.directory,
                         controller::controller_config{}));
  out.push_back(child_of("controller/horizontal-pod-autoscaler", controller::horizontal_autoscaler, p.env, p.directory,
                         controller::autoscaler_settings{}));
  for (auto& part : cloud_controllers(config, p.env, p.directory)) out.push_back(std::move(part));
  return out;
}

/// Children that run on one control-plane node at a time.
child_spec elected(const cluster_config& config, const control_plane_parts& p, const std::string& lease,
                   std::vector<child_spec> children) {
  election::election_config e;
  e.rules.lease = lease;
  e.rules.identity = config.node_name;
  e.node_id = config.node_id;
  e.who = apiserver::component("system:" + lease);
  e.children = std::move(children);
  return child_of("election/" + lease, election::election, p.env, p.directory, std::move(e));
}

policies::cluster::node_record record_of(const cluster_config& c) {
  return {.id = c.node_id,
          .name = c.node_name,
          .control_plane = c.control_plane,
          .worker = c.worker,
          .address = c.node_ip,
          .link_port = c.link_port,
          .api_port = c.api_port,
          .pod_cidr = c.pod_cidr,
          .version = c.version,
          .encryption = true,
          .etcd_url = c.etcd_url};
}

} // namespace

child_spec event_recorder(const environment_ptr& env, const directory::directory_actor& directory,
                          const std::shared_ptr<events::recorder_actor>& recorder) {
  return {.name = "events", .make = [=](caf::event_based_actor* parent) {
            *recorder = parent->spawn(events::recorder, env, directory, events::recorder_config{});
            parent->send(directory, offer_atom::value, std::string("events"),
                         caf::actor_cast<caf::strong_actor_ptr>(*recorder));
            return caf::actor_cast<caf::actor>(*recorder);
          }};
}

std::vector<child_spec> control_plane(const cluster_config& config, const control_plane_parts& p) {
  auto out = data_path(config, p);
  out.push_back(
      child_of("membership", membership, p.env, p.directory, membership_config{record_of(config), config.founder}));
  out.push_back(child_of("autopilot", store::autopilot, p.directory, store::autopilot_settings{}));
  out.push_back(child_of("references", node_api::references, p.directory));
  for (auto& type : node_api::excerpt_types())
    out.push_back({.name = "excerpts/" + type.text(), .make = [p, type](caf::event_based_actor* parent) {
                     return node_api::spawn_excerpts(*parent, p.directory, type);
                   }});
  out.push_back(child_of("metrics", metrics::collector, p.directory, metrics::collector_config{}));
  if (p.make_registrar) out.push_back({.name = "registrar", .make = p.make_registrar});
  out.push_back(child_of("apiserver", apiserver::pool, p.context, p.directory, std::size_t(config.workers), p.entry));
  out.push_back(event_recorder(p.env, p.directory, p.recorder));
  out.push_back({.name = "bootstrap", .make = [p, config](caf::event_based_actor* parent) {
                   return caf::actor(parent->spawn(bootstrap, config, p.directory, p.bootstrapped,
                                                   p.context->cipher ? p.env : nullptr,
                                                   trusted_authorities{p.authority_pem, p.front_proxy.authority}));
                 },
                 .restart = {.rule = policies::supervision::restart_rule::on_failure}});
  out.push_back(child_of("access_defaults", access_defaults, p.directory));
  out.back().restart = {.rule = policies::supervision::restart_rule::on_failure};
  if (config.worker)
    out.push_back(child_of("role_label", role_label, p.directory, role_label_config{.node = config.node_name}));
  out.push_back(elected(config, p, "kube-controller-manager", controllers(config, p)));
  const auto schedule = child_of("scheduler", scheduler::scheduler, p.env, p.directory, scheduler::scheduler_config{});
  out.push_back(elected(config, p, "kube-scheduler", {schedule}));
  return out;
}

} // namespace troupe::actors::cluster
