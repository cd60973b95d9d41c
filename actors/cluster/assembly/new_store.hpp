#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/interface/values.hpp"
#include <functional>

namespace troupe::actors::cluster {

/// Decides on encryption for a new cluster, before anything can be in it: Secrets are encrypted from the first one on.
/// A store with a namespace stays as it is. Ends when the API server's process knows what holds.
struct new_store_state {
  static inline const char* name = "new_store";
  using self_pointer = stateful<new_store_state, task_actor::base>*;
  explicit new_store_state(self_pointer s) : self(s) {}
  task<> run();
  [[nodiscard]] store::client store_client() const;
  void again();
  void finish();

  self_pointer self;
  store::store_actor store;
  shards::shards_actor shards;
  random_source random;
  shards::cipher_ptr cipher;
  bool busy = false;
  std::function<void()> done;
};

task_actor::behavior_type new_store(new_store_state::self_pointer self, const environment_ptr& env,
                                    const directory::directory_actor& directory, shards::cipher_ptr cipher,
                                    std::function<void()> done);

} // namespace troupe::actors::cluster
