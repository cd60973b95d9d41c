#include "actors/cluster/assembly/remote_api.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/framework/types/interface.hpp"
#include "policies/framework/grants.hpp"
#include "policies/framework/residency.hpp"
#include <caf/binary_deserializer.hpp>

namespace troupe::actors::cluster {

namespace {

using policies::cluster::cache_view;
using supervisor::child_of;
using supervisor::child_spec;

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
                        bool has_kubelet, const directory::directory_actor& directory) {
  informer::informer_config config{.type = api::parse_group_resource(grant.type)};
  config.retry_delay = std::chrono::milliseconds(50);
  config.cache_role = grant.role();
  config.paged = true;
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

std::vector<child_spec> remote_api(const cluster_config& config, const environment_ptr& env,
                                   const directory::directory_actor& directory) {
  std::vector<child_spec> out;
  if (config.runs(component::controller_manager)) out.push_back(child_of("types", type_mirror, env, directory));
  for (const auto& grant : policies::cluster::cache_grants(config.running(), *env->types()))
    out.push_back(informer_for(grant, *env->types(), config.runs(component::kubelet), directory));
  return out;
}

} // namespace troupe::actors::cluster
