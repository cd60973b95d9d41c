#pragma once
#include "actors/cluster/join/messages.hpp"
#include "actors/cluster/join/services.hpp"
#include "policies/api/status.hpp"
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

/// What an HTTP request asks; 400 for a path that cannot be decoded, 413 for a body above 64 KiB.
[[nodiscard]] api::result<question> question_of(apiserver::http_exchange& exchange);
void respond(const apiserver::http_exchange& exchange, const answer& a);

} // namespace troupe::actors::join
