#pragma once
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>

namespace troupe::actors::apiserver {

using body_sent_atom = caf::atom_constant<caf::atom("body_sent")>;

/// The API, plus the messages that a worker receives from its own process.
using worker_actor = apiserver_actor::extend<
    /// An HTTP request. The response goes to its responder.
    caf::reacts_to<http_atom, http_exchange_ptr>,
    /// From the informers that feed admission, authorization and flow control.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// From the shards actor.
    caf::reacts_to<changed_atom, shared<shards::shard_map>>,
    /// A long response has been sent. Fires the timer of `worker_env` that releases its seats.
    caf::reacts_to<body_sent_atom, std::uint64_t>>;

struct worker_parts;

struct worker_state {
  static inline const char* name = "apiserver";
  using self_pointer = stateful<worker_state, worker_actor::base>*;
  worker_state();
  ~worker_state();

  std::unique_ptr<worker_parts> parts;
};

worker_actor::behavior_type worker(worker_state::self_pointer self, context_ptr context,
                                   directory::directory_actor directory);

} // namespace troupe::actors::apiserver
