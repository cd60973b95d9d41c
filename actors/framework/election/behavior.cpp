#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/election.hpp"
#include "policies/framework/node_record.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::election {

namespace {

api::json::object describe(const election_state& s) {
  return {{"lease", s.config.rules.lease},
          {"identity", s.config.rules.identity},
          {"holder", s.elector ? s.elector->holder() : std::string()},
          {"leading", s.elector && s.elector->leading()},
          {"running", s.group && !s.group_ends},
          {"apiServer", bool(s.api)},
          {"others", listed(s.peers, [&](auto& peer) {
             return api::json::object{{"name", peer.second}, {"there", s.present.contains(peer.first)}};
           })}};
}

} // namespace

caf::behavior election(election_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                       election_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = directory;
  s.config = std::move(config);
  s.elector.emplace(s.config.rules);
  self->set_down_handler([=](caf::down_msg& msg) { self->state.group_down(msg); });
  self->set_exit_handler([=](caf::exit_msg& msg) {
    if (msg.reason == caf::exit_reason::kill) return self->quit(msg.reason);
    self->state.stop();
  });
  const dependencies needs(self, directory);
  const auto turn = [self](const caf::strong_actor_ptr&) { self->state.turn(); };
  needs.bind("apiserver", self->state.api, [self] { self->state.turn(); });
  needs.follow("leases.coordination.k8s.io", {}, turn);
  needs.subscribe("membership", turn);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [=](nodes_atom, const shared<std::vector<policies::cluster::node_record>>& nodes) {
        self->state.members_changed(*nodes);
      },
      // The Lease was not given back in time: it runs out by itself.
      [=](cancel_atom) { self->quit(); },
      [=](tick_atom, std::uint64_t of) {
        if (of == self->state.timer) self->state.turn();
      },
  };
}

} // namespace troupe::actors::election
