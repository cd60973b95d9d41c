#pragma once
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/streams/interface.hpp"
#include "net/http/client.hpp"
#include "policies/apiserver/routing/proxy_target.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/error.hpp>

/// The HTTPS API of a stock kubelet.
namespace troupe::actors::outbound {

using policies::routing::kubelet_endpoint;

struct kubelet_connection {
  kubelet_endpoint endpoint;
  std::shared_ptr<net::http::loop> io;
  net::tls::context tls; ///< With the API server's client certificate

  /// Returns a client of the kubelet or, with a port, of a plain TCP server on its host.
  [[nodiscard]] std::shared_ptr<net::http::client> client(std::uint16_t plain_port = 0) const;
  /// Names the kubelet and the cause and, for a TLS failure, the remedy.
  [[nodiscard]] caf::error failure(const net::http::client_error& error) const;
  /// Converts a response that reports an error.
  [[nodiscard]] caf::error failure(const net::http::client_response& response) const;
};

/// Returns the request that starts a session. It is sent with `client::upgrade`.
[[nodiscard]] net::http::client_request kubelet_request_for(const streams::request& session);

/// Work that an I/O thread hands to an actor. The type cannot cross a link, so no peer can send it.
struct io_task {
  std::function<void()> run;
};

} // namespace troupe::actors::outbound

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::outbound::io_task)

namespace troupe::actors::outbound {

using io_task_actor = caf::typed_actor<
    /// Runs the task.
    caf::reacts_to<io_task>>;

/// Runs `action` in the actor, unless it has stopped.
void run_in(const weak_handle<io_task_actor>& actor, std::function<void()> action);

} // namespace troupe::actors::outbound
