#pragma once
#include "actors/cluster/join/services.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::join {

struct registrar_state {
  static inline const char* name = "registrar";
  using self_pointer = stateful<registrar_state, registrar_actor::base>*;
  explicit registrar_state(self_pointer self);

  registrar_context context;
  join_service joins{context};
  token_service tokens{context};
  node_service nodes{context};
  store_service store_members{context};
  shard_service store_shards{context};
  encryption_service encryption{context};
  key_service keys{context};
  component_service components{context};
  apiserver::extension_actor inspector, backup; ///< These serve their own paths. Null while there is no provider.
};

/// `registrar(self, env, directory, config, random)`.
registrar_actor::behavior_type registrar(registrar_state::self_pointer self, environment_ptr env,
                                         directory::directory_actor directory, registrar_config config,
                                         net::certificates::random_source random);

} // namespace troupe::actors::join
