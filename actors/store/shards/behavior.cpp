#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/shards/shards.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::shards {

namespace {

api::json::object describe(const shards_state& s) {
  boost::system::error_code error;
  return {{"map", s.map ? api::json::parse(encode(*s.map), error) : api::json::value()},
          {"mapRevision", s.map_revision},
          {"subscribers", s.subscribers.size()},
          {"members", listed(s.running, [](auto& each) {
             return api::json::object{{"shard", each.first}, {"supervisor", each.second ? each.second.id() : 0}};
           })}};
}

} // namespace

shards_shell::behavior_type shards(shards_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, shards_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.directory = directory;
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down); });
  self->set_exit_handler([=](caf::exit_msg& m) { self->state.stop(std::move(m.reason)); });
  s.members.bind(dependencies(self, directory), [&s](std::uint32_t shard) { s.member_changed(shard); });
  s.members.follow(shard_map{});
  dependencies(self, directory).subscribe("membership");
  self->send(directory, offer_atom::value, std::string(shards_role), caf::actor_cast<caf::strong_actor_ptr>(self));
  s.route();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](watch_atom, const caf::actor& subscriber) { self->state.subscribe(subscriber); },
      [=](read_atom) { return self->state.confirm(); },
      [=](status_atom) { return self->state.status(); },
      [=](nodes_atom, const shared<node_list>& nodes) {
        self->state.nodes = nodes;
        if (self->state.map) self->state.map_changed();
      },
      [=](store::member_atom, std::uint32_t shard) { return self->state.allowed_members(shard); },
      [=](store::ballot_atom, std::uint32_t shard, const policies::cluster::ballot& b) {
        return self->state.note_ballot(shard, b);
      },
      [=](event_atom, const shared<store::event_batch>& batch) { self->state.events(*batch); },
      [=](open_atom, std::uint32_t shard, const opened_files& found) { self->state.opened(shard, found); },
      [=](retry_atom, std::uint64_t of) {
        if (of == self->state.watch && self->state.members.find(0)) self->state.load();
      },
      [=](open_atom, std::uint32_t shard) { self->state.open(shard); },
      [=](tick_atom) { self->state.look_after_leaders(); },
      [=](run_atom, std::uint64_t timer) {
        if (timer == self->state.route_timer) self->state.route();
      },
  };
}

} // namespace troupe::actors::shards
