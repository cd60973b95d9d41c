#include "actors/store/interface/transport.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "storage/raft/messages.hpp"
#include <fmt/format.h>

namespace troupe::actors::store {

void transport_state::carry(const shared<storage::raft::envelope>& message) {
  if (!message) return;
  auto id = message->to.value;
  auto [at, fresh] = others.try_emplace(id);
  if (fresh) watch_member(id);
  if (at->second) self->send(at->second, peer_atom::value, message);
}

void transport_state::member(const peer_listener_actor& who) {
  own = who;
  for (auto& [id, where] : others)
    if (where) self->send(who, peer_atom::value, id, where);
}

void transport_state::watch_member(std::uint64_t id) {
  dependencies(self, directory).bind(roles::store_member(shard, id), others[id], [this, id] {
    self->send(own.lock(), peer_atom::value, id, others[id]);
  });
}

namespace {

api::json::object describe(const transport_state& s) {
  const auto own = s.own.lock();
  return {{"shard", s.shard},
          {"store", own ? own.id() : 0},
          {"others", listed(s.others, [](auto& each) {
             return api::json::object{{"member", each.first}, {"there", bool(each.second)}};
           })}};
}

} // namespace

transport_actor::behavior_type transport(transport_state::self_pointer self, directory::directory_actor directory,
                                         std::uint32_t shard) {
  self->state.shard = shard;
  self->state.directory = std::move(directory);
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](peer_atom, const shared<storage::raft::envelope>& message) { self->state.carry(message); },
    [=](lookup_atom, std::uint64_t id) {
      if (self->state.others.try_emplace(id).second) self->state.watch_member(id);
    },
    [=](open_atom, const peer_listener_actor& who) { self->state.member(who); },
  };
}

} // namespace troupe::actors::store
