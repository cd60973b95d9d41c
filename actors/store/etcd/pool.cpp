#include "actors/store/etcd/pool.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/etcd/gateway.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::etcd {

void pool_state::open() {
  if (!store) return;
  for (unsigned n = 0; n < std::max(1u, config.workers); ++n) {
    workers.push_back(self->spawn(etcd_worker, store, env, config.worker));
    self->monitor(workers.back());
  }
  entry->lead_to(std::make_shared<gateway>(workers));
}

void pool_state::close() {
  retry.cancel();
  entry->lead_to(nullptr);
  for (auto& f : workers)
    caf::anon_send_exit(f, caf::exit_reason::user_shutdown);
  workers.clear();
}

/// Mostly the store has ended, and the directory will tell of the next one. Those that were closed count no more.
void pool_state::down(const caf::down_msg& message) {
  if (std::none_of(workers.begin(), workers.end(), [&](auto& f) { return f.address() == message.source; })) return;
  spdlog::warn("etcd: front_ended why=\"{}\"", text_of(message.reason));
  close();
  retry.restart(config.retry_delay);
}

namespace {

api::json::object describe(const pool_state& s) {
  return {{"store", s.store ? s.store.id() : 0},
          {"workers", listed(s.workers, [](auto& f) { return f.id(); })},
          {"workersWanted", s.config.workers}};
}

} // namespace

task_actor::behavior_type etcd_pool(pool_state::self_pointer self, environment_ptr env,
                                    const directory::directory_actor& directory, const std::shared_ptr<entrance>& entry,
                                    pool_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.entry = entry;
  self->set_down_handler([=](caf::down_msg& m) { self->state.down(m); });
  self->set_exit_handler([=](caf::exit_msg& m) {
    self->state.close();
    self->quit(std::move(m.reason));
  });
  dependencies(self, directory).watch(roles::store_shard(0), [&s](const store::replica_actor& member) {
    s.close();
    // The workers send groups of requests, which cannot cross a link.
    s.store = nullptr;
    if (member && member.node() == s.self->node()) s.store = caf::actor_cast<store::local_store_actor>(member);
    s.open();
  });
  tell_state(self, [self] { return describe(self->state); });
  return no_messages();
}

} // namespace troupe::actors::etcd
