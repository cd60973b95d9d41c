#pragma once
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/volumes/interface/volume_operation.hpp"
#include <list>

namespace troupe::actors::backup {

/// Serves `troupe volume`, and `troupe backup` below backups/. The caller has authorized the request.
///   POST volumes/VERB            Starts an operation, and returns its "id"
///   GET  volumes/operations/ID   Returns its status. Only the host that runs it knows it.
///   POST volumes/cancel          Cancels the operations of this host, and the scheduled jobs of all hosts
class volume_routes {
public:
  [[nodiscard]] static bool serves(std::string_view path);
  /// `context` needs its first four members.
  void serve(caf::local_actor& self, const volume_operation& context, const apiserver::http_exchange& exchange);

private:
  /// Returns the operations as items of the response.
  api::json::array cancel_operations();
  api::result<api::json::object> respond(caf::local_actor& self, const volume_operation& context,
                                         const net::http::request& request);

  std::list<std::pair<std::string, std::unique_ptr<running_operation>>> operations_; ///< Oldest first
};

} // namespace troupe::actors::backup
