#include "actors/apiserver/worker.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include <caf/actor_cast.hpp>

/// Which shard of the store a type is written to.
namespace troupe::actors::apiserver {

void worker_state::map_changed(const shared<shards::shard_map>& changed) {
  map = changed;
  follow_shards(*map);
}

void worker_state::follow_shards(const shards::shard_map& layout) {
  for (const auto& role : members.unknown_roles(layout))
    dependencies(self, directory).watch(role, [this, role](const caf::strong_actor_ptr& provider) {
      members.changed(role, provider);
      store = members.find(0);
    });
}

std::uint32_t worker_state::shard_of(const api::group_resource& type) const {
  return map ? policies::cluster::shard_of(*map, type.text()) : 0;
}

store::store_actor worker_state::store_of(const api::group_resource& type) const {
  return members.find(shard_of(type));
}

} // namespace troupe::actors::apiserver
