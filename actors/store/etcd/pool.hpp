#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/etcd/gateway.hpp"
#include "actors/store/etcd/worker.hpp"

namespace troupe::actors::etcd {

struct pool_config {
  worker_config worker;
  unsigned workers = 1;                                      ///< at least one
  caf::timespan retry_delay{std::chrono::milliseconds(200)}; ///< after a worker that ended
};

struct pool_state {
  static inline const char* name = "etcd_pool";
  using self_pointer = stateful<pool_state, task_actor::base>*;
  explicit pool_state(self_pointer s) : self(s) {}

  void open();
  void close();
  void down(const caf::down_msg& message);

  self_pointer self;
  pool_config config;
  environment_ptr env;
  std::shared_ptr<entrance> entry;
  store::local_store_actor store; ///< null while there is none
  std::vector<worker_actor> workers;
  actor_timer retry{self->core(), "restart_workers", [this] { open(); }};
};

/// `etcd_pool(self, env, directory, entry, config)`: gives clients at the entrance workers of this process's member of
/// shard 0, and new ones when the member is another or a worker has ended.
task_actor::behavior_type etcd_pool(pool_state::self_pointer self, environment_ptr env,
                                    const directory::directory_actor& directory, const std::shared_ptr<entrance>& entry,
                                    pool_config config);

} // namespace troupe::actors::etcd
