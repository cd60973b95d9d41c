#pragma once
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/framework/base/promise.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/framework/types/interface.hpp"
#include "actors/framework/watch/interface.hpp"

/// Stand-ins for actors that a node must not reach directly.
namespace troupe::actors::node_api {

/// Responds to the current request with the response to another. With `delegate`, the node would learn the address of
/// the actor behind the relay.
template <class T> caf::result<T> relay_response(actor_core& self, response_of<T> pending) {
  const response_promise<T> promise(self);
  const auto fail = [promise](caf::error& error) { promise.deliver(std::move(error)); };
  if constexpr (std::is_void_v<T>)
    pending.then([promise] { promise.deliver(); }, fail);
  else
    pending.then([promise](const T& response) { promise.deliver(response); }, fail);
  return promise;
}

/// Also starts watches whose events go to an actor of the node.
class relayed_cache_client : public watch_cache::client {
public:
  using watch_cache::client::client;
  auto watch_for(const caf::actor& subscriber, const shared<watch_cache::watch_query>& query) const {
    return request(watch_atom::value, query, subscriber);
  }
};

/// Passes on the requests that the granted components may send to a kubelet. No component may open a session.
[[nodiscard]] caf::actor spawn_kubelet_relay(caf::local_actor& parent, const kubelet::kubelet_actor& target,
                                             const granted_components& granted, const node_api_config& config);

/// Does nothing. It is offered as long as another node's process is linked.
[[nodiscard]] caf::actor spawn_presence_relay(caf::local_actor& parent);

/// Provides `roles::type_set_source` for one set of types. The set travels as a string, because a node could send a
/// wire type to any actor that has written to it.
[[nodiscard]] caf::actor spawn_type_snapshot(caf::local_actor& parent, const types::type_set& types);

} // namespace troupe::actors::node_api
