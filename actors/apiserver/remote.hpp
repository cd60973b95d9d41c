#pragma once
#include "actors/apiserver/http.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/outbound/messages.hpp"
#include "actors/apiserver/worker.hpp"
#include "actors/framework/directory/dependencies.hpp"

namespace troupe::actors::apiserver {

/// Returns the aggregated API group of a resource, discovery or OpenAPI request, or null for a local one.
[[nodiscard]] const policies::schema::remote_group* remote_group_of(const policies::schema::registry& types,
                                                                    const http_call& c);

/// Calls webhooks and aggregated API servers through the outbound actor.
class remote_client {
public:
  remote_client(worker_env& env, const dependencies& needs) : env_(env) {
    needs.bind(roles::outbound_calls, outbound_);
  }

  task<outbound::answer> send(outbound::call request) {
    return outbound::client(env_.core(), outbound_).send(std::move(request));
  }
  /// Proxies an authorized HTTP request on behalf of its user.
  void proxy(const policies::schema::remote_group& to, http_call c, const http_exchange& x);
  /// Forwards a component's get, list, patch, delete or deletecollection.
  task<> forward(policies::schema::remote_group to, operation_ptr op);
  /// Null while the outbound actor is not running.
  [[nodiscard]] const outbound::outbound_actor& handle() const { return outbound_; }

private:
  task<reply> send_call(const policies::routing::destination& where, const call& c);
  task<reply> remove_singly(const policies::routing::destination& where, call c);

  worker_env& env_;
  outbound::outbound_actor outbound_;
};

} // namespace troupe::actors::apiserver
