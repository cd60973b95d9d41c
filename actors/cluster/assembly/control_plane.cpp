#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/references.hpp"
#include "actors/apiserver/outbound/outbound.hpp"
#include "actors/apiserver/outbound/stock_nodes.hpp"
#include "actors/apiserver/quorum_monitor.hpp"
#include "actors/apiserver/types/types.hpp"
#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/cluster/assembly/access_defaults.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/cluster/assembly/controllers.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/assembly/membership.hpp"
#include "actors/cluster/assembly/role_label.hpp"
#include "actors/cluster/assembly/runtime.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/stock_nodes.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/store/interface/transport.hpp"
#include "actors/store/member/autopilot.hpp"
#include "actors/store/member/store.hpp"
#include "actors/store/shards/mover.hpp"
#include "actors/store/shards/shards.hpp"
#include "policies/text/strings.hpp"
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>
#include <optional>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
using supervisor::child_spec;

struct server_parts : api_server_parts {
  environment_ptr env;
  directory::directory_actor directory;
  std::string authority_pem;
};

constexpr std::string_view cache_prefix = "watch_cache/", informer_prefix = "informer/";

/// The watch cache of a type, or its informer: made when somebody asks for it, as most types are never used.
std::optional<child_spec> follower(const server_parts& p, const std::string& role) {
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

std::vector<child_spec> store_member(const cluster_config& c, const host_parts& p) {
  const auto& directory = p.node.directory;
  std::vector<child_spec> out;
  const auto& env = p.node.env;
  out.push_back({.name = "store",
                 .make = [env, directory, parts = p.store, id = c.node_id](caf::event_based_actor* parent) {
                   auto carrier = parent->spawn(store::transport, directory, 0U);
                   store::store_dependencies with{env, parts.files, caf::actor_cast<store::peer_actor>(carrier)};
                   auto shard = parent->spawn(store::store, std::move(with), parts.config);
                   shard->attach_functor([carrier] { caf::anon_send_exit(carrier, caf::exit_reason::user_shutdown); });
                   for (auto& role : {std::string("store/0"), store::member_role(id)})
                     parent->send(directory, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(shard));
                   return caf::actor_cast<caf::actor>(shard);
                 },
                 // Only a new process can recover from a disk failure. After an exception, the store reloads its state.
                 .restart = {.rule = policies::supervision::restart_rule::on_failure,
                             .failures_max = 1,
                             .survives_exceptions = true}});
  out.push_back(child_of("mover", shards::mover, directory, shards::mover_config{}));
  out.push_back(child_of("autopilot", store::autopilot, directory, store::autopilot_settings{.member = c.node_id}));
  return out;
}

/// Adds the API server's view of the store.
void add_caches(std::vector<child_spec>& out, const cluster_config& c, const server_parts& p) {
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
  out.push_back(child_of("references", node_api::references, p.directory));
  for (auto& type : node_api::excerpt_types())
    out.push_back({.name = "excerpts/" + type.text(), .make = [p, type](caf::event_based_actor* parent) {
                     return node_api::spawn_excerpts(*parent, p.directory, type);
                   }});
}

/// Adds the controllers that need the cluster's keys. Every API server runs them, and the first write wins.
void add_signers(std::vector<child_spec>& out, const server_parts& p) {
  const auto add = [&](std::function<controller::binding()> make) {
    out.push_back(controller_child(p.env, p.directory, std::move(make)));
  };
  if (p.context->tokens)
    add([pem = p.authority_pem, tokens = p.context->tokens] {
      return controller::account_tokens(
          pem, [tokens](auto& account, auto secret) { return tokens->keep(account, secret); });
    });
  if (p.certificates.sign) add([maker = p.certificates] { return controller::signing_requests(maker); });
}

/// Adds the approval of the certificates of stock kubelets, and the API server's connections to them.
void add_stock_nodes(std::vector<child_spec>& out, const cluster_config& config, const server_parts& p) {
  if (!p.certificates.sign) return;
  policies::controllers::reserved_names reserved{config.service_cidr, {}};
  const auto tls_sans = config.options.tls_sans.value_or("");
  for (const auto name : text::split(tls_sans, ','))
    reserved.names.emplace_back(text::trim(name));
  out.push_back(controller_child(
      p.env, p.directory, [maker = p.certificates, reserved] { return controller::node_approval(maker, reserved); }));
  const auto sign = [maker = p.certificates](const std::string& request, api::duration lifetime) {
    return maker.sign(request, {"digitalSignature", "clientAuth"}, lifetime);
  };
  out.push_back(
      child_of("stock_nodes", outbound::stock_nodes, p.directory, outbound::stock_nodes_config{p.authority_pem, sign}));
}

void add_api_server(std::vector<child_spec>& out, const cluster_config& config, const server_parts& p,
                    const std::function<void()>& ready) {
  add_caches(out, config, p);
  if (!config.runs(component::store))
    out.push_back({.name = "quorum_monitor", .make = [p](caf::event_based_actor* parent) {
                     return apiserver::spawn_quorum_monitor(*parent, p.directory);
                   }});
  if (p.make_registrar) out.push_back({.name = "registrar", .make = p.make_registrar});
  out.push_back(child_of("apiserver", apiserver::pool, p.context, p.directory, std::size_t(config.workers), p.entry));
  out.push_back({.name = "bootstrap", .make = [p, config, ready](caf::event_based_actor* parent) {
                   return caf::actor(parent->spawn(bootstrap, config, p.directory, ready, p.env, p.context->cipher,
                                                   trusted_authorities{p.authority_pem, p.front_proxy.authority}));
                 },
                 .restart = {.rule = policies::supervision::restart_rule::on_failure}});
  out.push_back(child_of("access_defaults", access_defaults, p.directory));
  out.back().restart = {.rule = policies::supervision::restart_rule::on_failure};
  if (config.worker)
    out.push_back(child_of("role_label", role_label, p.directory, role_label_config{.node = config.node_name}));
  if (config.minimal_controllers) return;
  add_signers(out, p);
  add_stock_nodes(out, config, p);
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
          .etcd_url = c.etcd_url,
          .placed = {{c.components(), c.disabled, std::max<std::uint64_t>(c.generation, 1)}},
          .keys = policies::cluster::key_status{}};
}

} // namespace

std::vector<child_spec> control_plane(const cluster_config& config, const host_parts& parts) {
  const auto& env = parts.node.env;
  const auto& directory = parts.node.directory;
  const bool has_store = config.runs(component::store);
  auto out = has_store ? store_member(config, parts) : std::vector<child_spec>{};
  shards::shards_config shard_settings{.store = parts.store.config};
  shard_settings.has_store = has_store;
  out.insert(out.begin() + (has_store ? 1 : 0), child_of("shards", shards::shards, env, directory, shard_settings));
  const membership_config own_record{record_of(config), config.founder, config.data_dir + "/roster.json"};
  out.push_back(child_of("membership", membership, env, directory, own_record));
  if (config.runs(component::apiserver))
    add_api_server(out, config, {parts.api, env, directory, parts.authority_pem}, parts.ready);
  return out;
}

} // namespace troupe::actors::cluster
