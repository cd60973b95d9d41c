#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"

namespace troupe::actors::watch_cache {

namespace {

api::json::object describe(const watch_cache_state& s) {
  return {{"type", s.config.type.text()},
          {"shard", s.here.shard},
          {"loaded", s.loaded},
          {"revision", s.data.revision()},
          {"resumableFrom", s.data.oldest()},
          {"objects", s.data.size()},
          {"partialObjects", s.data.partial_objects()},
          {"events", s.data.events()},
          {"readsWaiting", s.waiting.size() + s.unanchored.size()},
          {"watches", s.watches.describe()}};
}

} // namespace

watch_cache_shell::behavior_type watch_cache(watch_cache_state::self_pointer self, watch_cache_config config,
                                             directory::directory_actor directory) {
  auto& s = self->state;
  s.object_memory = memory_account("watch_cache", config.type.text());
  s.event_memory = memory_account("watch_history", config.type.text());
  s.body_memory = memory_account("recent_bodies", config.type.text());
  s.health = health::reporter(*self);
  s.config = std::move(config);
  if (s.config.env) s.guard.attach(s.config.env->memory(), s.config.type.text());
  s.directory = directory;
  s.objects = metrics::instruments::instance().count(
      {"apiserver_storage_objects", "gauge",
       "[STABLE] Number of stored objects at the time of last check split by kind."},
      {{"resource", s.config.type.text()}});
  self->set_down_handler([=](caf::down_msg& down) { self->state.watches.remove_subscriber(down.source); });
  // Watchers must not wait for the events of a cache that has failed, or whose type was deleted.
  self->set_exception_handler([=](caf::scheduled_actor* failed, std::exception_ptr& thrown) {
    self->state.watches.expire_all();
    return on_exception(failed, thrown);
  });
  self->set_exit_handler([=](caf::exit_msg& exit) {
    auto& state = self->state;
    if (state.config.env && !state.config.env->types()->find_stored(state.config.type)) state.watches.expire_all();
    caf::scheduled_actor::default_exit_handler(self, exit);
  });
  s.placed = !s.config.sharded;
  s.members.bind(dependencies(self, directory), [&s](std::uint32_t shard) { s.member_changed(shard); });
  s.members.follow(shards::shard_map{});
  if (s.config.sharded)
    dependencies(self, directory).subscribe(roles::shard_manager, [&s](const shards::shards_actor& provider) {
      s.shards = provider;
    });
  s.forget_old();
  s.schedule_check();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](read_atom, const std::string& ns, const std::string& name, std::int64_t at_least) {
        return self->state.read({ns, name}, at_least);
      },
      [=](list_atom, const shared<list_query>& query) { return self->state.list(query); },
      [=](watch_atom, const shared<watch_query>& query, const caf::actor& subscriber) {
        return self->state.watch(*query, subscriber);
      },
      [=](cancel_atom, std::uint64_t id, const caf::actor& subscriber) { self->state.watches.cancel(id, subscriber); },
      [=](credit_atom, std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches) {
        self->state.credit(id, subscriber, batches);
      },
      [=](event_atom, const shared<store::event_batch>& batch) { self->state.events(*batch); },
      [=](load_atom, const shared<body_query>& query) { return self->respond_with(self->state.read_bodies(query)); },
      [=](changed_atom, const shared<shards::shard_map>& map) { self->state.map_changed(map); },
  };
}

} // namespace troupe::actors::watch_cache
