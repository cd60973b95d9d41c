#include "actors/apiserver/types/types.hpp"
#include "actors/apiserver/types/aggregator.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/framework/controller/plan.hpp"
#include <utility>

namespace troupe::actors::types {

void types_state::definitions_changed(const informer::update& u) {
  if (u.replace) custom.clear();
  for (auto& c : u.changes)
    if (c.after)
      custom[std::string(c.after->name())] = policies::custom_resources::descriptors_of(c.after);
    else
      custom.erase(std::string(c.before->name()));
  revision = u.revision;
  // Definitions come in bursts: all that wait in the mailbox make one change.
  if (std::exchange(due, true)) return;
  self->defer("serve_types", [this] {
    due = false;
    serve();
  });
}

void types_state::serve() {
  if (!revision || !remote) return;
  policies::schema::extensions more{.remote = remote->groups, .revision = *revision};
  for (auto& [definition, versions] : custom)
    more.custom.insert(more.custom.end(), versions.begin(), versions.end());
  const type_set next{policies::schema::registry::extended(std::move(more))};
  env->serve(next.types);
  for (auto& subscriber : subscribers)
    actors::notify(subscriber, changed_atom::value, next);
}

types_actor::behavior_type types(types_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory) {
  self->state.env = env;
  self->set_down_handler([=](caf::down_msg& down) {
    std::erase_if(self->state.subscribers, [&](auto& s) { return s.address() == down.source; });
  });
  directory::offer(directory, roles::resource_types, self);
  dependencies(self, directory).follow(policies::controllers::definitions_type.text());
  self->spawn<caf::linked>(aggregator, std::move(env), directory, types_actor(self));
  tell_state(self, [self] {
    auto& s = self->state;
    auto now = s.env->types();
    return api::json::object{{"types", now->all().size()},
                             {"definitions", s.custom.size()},
                             {"fingerprint", now->fingerprint()},
                             {"subscribers", s.subscribers.size()}};
  });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.definitions_changed(*u); },
      [=](api_groups_atom, const remote_set& now) {
        self->state.remote = now;
        self->state.serve();
      },
      [=](watch_atom, const caf::actor& subscriber) {
        auto& s = self->state;
        self->monitor(subscriber);
        s.subscribers.push_back(subscriber);
        actors::notify(subscriber, changed_atom::value, type_set{s.env->types()});
      },
  };
}

} // namespace troupe::actors::types
