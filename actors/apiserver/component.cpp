#include "actors/apiserver/component.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/references.hpp"
#include "actors/apiserver/quorum_monitor.hpp"
#include "actors/apiserver/settings.hpp"
#include "actors/apiserver/types/types.hpp"
#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/state.hpp"

namespace troupe::actors::apiserver {

namespace {

using supervisor::child_of;

constexpr std::string_view cache_prefix = "watch_cache/", informer_prefix = "informer/";

/// Returns the watch cache or the informer of a type. They are created on demand, because most types are never used.
std::optional<supervisor::child_spec> cache_child(const environment_ptr& env,
                                                  const directory::directory_actor& directory,
                                                  watch_cache::watch_cache_config config, const std::string& role) {
  const bool cache = role.starts_with(cache_prefix);
  const auto type =
      api::parse_group_resource(std::string_view(role).substr((cache ? cache_prefix : informer_prefix).size()));
  if (!env->types()->find_stored(type)) return std::nullopt;
  if (!cache)
    return child_of(role, informer::informer,
                    informer::informer_config{.type = type, .sends_batches = true, .cache_budget = env->memory()},
                    directory);
  config.type = type;
  config.sharded = true;
  config.env = env;
  return child_of(role, watch_cache::watch_cache, std::move(config), directory);
}

using cache_reaper_actor = caf::typed_actor<
    /// The resource types have changed.
    caf::reacts_to<changed_atom, types::type_set>>;

struct cache_reaper_state {
  static inline const char* name = "cache_reaper";
};

/// Keeps the supervisor of caches and informers in step with the resource types.
cache_reaper_actor::behavior_type cache_reaper(stateful<cache_reaper_state, cache_reaper_actor::base>* self,
                                               const directory::directory_actor& directory, const weak_handle<>& owner,
                                               caf::actor_id owner_id) {
  // Watchers of a deleted type have this long to receive its last events.
  static constexpr caf::timespan grace = std::chrono::seconds(10);
  dependencies(self, directory).subscribe(roles::resource_types);
  tell_state(self, [owner_id] { return api::json::object{{"supervisor", owner_id}}; });
  return {
      [=](changed_atom, const types::type_set&) {
        const auto caches = owner.lock();
        if (!caches) return;
        for (auto prefix : {cache_prefix, informer_prefix})
          self->send(directory, make_atom::value, std::string(prefix), caches);
        self->after("remove_caches", grace, [self, owner] { self->send_untyped(owner.lock(), remove_atom::value); });
      },
  };
}

supervisor::child_spec cache_supervisor(const environment_ptr& env, const directory::directory_actor& directory,
                                        const watch_cache::watch_cache_config& config) {
  const auto spawn_reaper = [directory](caf::event_based_actor* parent) {
    return parent->spawn(cache_reaper, directory, weak_handle<>(caf::actor(parent)), parent->id());
  };
  supervisor::supervisor_config all{.name = "caches", .children = {{.name = "cache_reaper", .make = spawn_reaper}}};
  all.on_demand = [=](const std::string& role) { return cache_child(env, directory, config, role); };
  return {.name = all.name, .make = [all, directory](caf::event_based_actor* parent) {
            caf::actor caches = parent->spawn(supervisor::supervisor, all);
            for (auto prefix : {cache_prefix, informer_prefix})
              parent->send(directory, make_atom::value, std::string(prefix), caches);
            return caches;
          }};
}

} // namespace

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory, const server_parts& parts) {
  auto caches = host.options.get<watch_cache::watch_cache_config>();
  caches.cipher = parts.context->cipher;
  child_list out{child_of("types", types::types, env, directory),
                 child_of("outbound", outbound::outbound, env, directory, parts.outgoing),
                 cache_supervisor(env, directory, caches), child_of("references", node_api::references, directory)};
  for (const auto& type : node_api::excerpt_types())
    out.push_back({.name = "excerpts/" + type.text(),
                   .make = [=](auto* parent) { return node_api::spawn_excerpts(*parent, directory, type); }});
  if (!host.runs(policies::cluster::component::store))
    out.push_back(
        {.name = "quorum_monitor", .make = [=](auto* parent) { return spawn_quorum_monitor(*parent, directory); }});
  add_children(out, parts.extensions);
  const std::size_t workers = host.options.get<listener_options>().workers;
  out.push_back(child_of("apiserver", pool, parts.context, directory, workers, parts.entry));
  if (parts.stock_nodes) {
    out.push_back(child_of("stock_nodes", outbound::stock_nodes, directory, *parts.stock_nodes));
    out.back().restart_on = parts.stock_nodes->authority_pem.changes();
  }
  return out;
}

} // namespace troupe::actors::apiserver
