#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/response.hpp"
#include "actors/framework/directory/role.hpp"
#include "net/http/client.hpp"
#include "net/http/responder.hpp"
#include "policies/apiserver/routing/destination.hpp"
#include "policies/text/error.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::actors::outbound {

/// A request of the API server to a webhook, or to the server of an API service.
struct call {
  policies::routing::destination to;
  net::http::client_request request; ///< its target is what follows the destination's own path
  std::string label{};               ///< For traces. The default is the name of the server.
};

/// A POST of JSON, as all webhooks get it.
[[nodiscard]] call review(policies::routing::destination to, std::string body, std::chrono::seconds timeout);

struct answer {
  int status = 0;          ///< 0: none came
  std::string body;        ///< or why none came
  std::string reason = {}; ///< where a Service has no server: the reason for the condition of an APIService

  /// The body of a success, or what went wrong.
  [[nodiscard]] error_or<std::string> success() const;
};

/// Sends the requests of this process to other servers.
using outbound_actor = caf::typed_actor<
    /// Always answered, at the latest after the request's timeout.
    caf::replies_to<call_atom, call>::with<answer>,
    /// Passes the answer on to a client as it comes, however long it is. With the field `Upgrade`, the two are joined
    /// if the server agrees.
    caf::reacts_to<http_atom, call, net::http::responder>>;

/// Each call has its own timeout, so this is not a `basic_client`.
class client {
public:
  client(actor_core& caller, outbound_actor target) : caller_(&caller), target_(std::move(target)) {}
  /// Does not throw. Any failure is an `answer` with status 0.
  task<answer> send(call request) const { return send_through(*this, std::move(request)); }

private:
  static task<answer> send_through(client via, call request);

  actor_core* caller_;
  outbound_actor target_;
};

} // namespace troupe::actors::outbound

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::outbound::call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::outbound::answer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::http::responder)

namespace troupe::actors::roles {
inline const typed_role<outbound::outbound_actor> outbound_calls{"outbound"};
} // namespace troupe::actors::roles
