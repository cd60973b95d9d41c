#pragma once
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include "policies/api/status.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <memory>

namespace troupe::actors::audit {
class trail;
} // namespace troupe::actors::audit

namespace troupe::actors::apiserver {

class request_record;

/// A request and the handle to answer it. Stays within the process that owns the connection.
struct http_exchange {
  net::http::request request;
  net::http::responder responder;
  /// Of a request below `extension_prefix`: what the chain of authorizers says. Who answers it decides what is open to
  /// everybody.
  api::result<void> allowed = api::failure(api::unauthorized());
  std::shared_ptr<audit::trail> trail = nullptr; ///< Null if the request is not audited.
  std::shared_ptr<request_record> record{};      ///< Set for every request that reaches a worker.
};
using http_exchange_ptr = std::shared_ptr<http_exchange>;

} // namespace troupe::actors::apiserver

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::apiserver::http_exchange_ptr)
