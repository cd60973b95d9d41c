#pragma once
#include "actors/apiserver/http.hpp"
#include "actors/apiserver/outbound/messages.hpp"
#include "actors/apiserver/worker_env.hpp"
#include "actors/framework/directory/dependencies.hpp"

namespace troupe::actors::apiserver {

/// Returns the aggregated API group of a resource, discovery or OpenAPI request, or null for a local one.
[[nodiscard]] const policies::schema::remote_group* remote_group_of(const policies::schema::registry& types,
                                                                    const http_call& c);

/// Calls webhooks and aggregated API servers through the outbound actor.
class remote_client {
public:
  using on_reply = std::function<void(reply)>;

  remote_client(worker_env& env, const dependencies& needs) : env_(env) {
    needs.bind(outbound::outbound_role, outbound_);
  }

  void send(outbound::call request, const std::function<void(const outbound::answer&)>& then);
  /// Proxies an authorized HTTP request on behalf of its user.
  void proxy(const policies::schema::remote_group& to, http_call c, const http_exchange& x);
  /// Forwards a component's get, list or deletecollection.
  void forward(const policies::schema::remote_group& to, const call& c, on_reply done);
  /// Null while the outbound actor is not running.
  [[nodiscard]] const outbound::outbound_actor& handle() const { return outbound_; }

private:
  void send_call(const policies::routing::destination& where, const call& c, on_reply done);
  void remove_singly(const policies::routing::destination& where, call c, const std::shared_ptr<reply>& listed,
                     const on_reply& done);

  worker_env& env_;
  outbound::outbound_actor outbound_;
};

} // namespace troupe::actors::apiserver
