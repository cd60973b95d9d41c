#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "net/http/target.hpp"
#include "policies/api/status.hpp"
#include <tl/expected.hpp>

namespace troupe::actors::inspector {

/// To begin or end a fault on a pod, the node runs other processes.
inline constexpr caf::timespan fault_timeout{std::chrono::seconds(20)};

/// The query that an HTTP request stands for, and how it is served.
struct node_request {
  inspection::inspector_query query{};
  bool changes = false;         ///< It requires POST, and is recorded as an Event.
  bool is_for_one_node = false; ///< The response is that node's report instead of a list.
  std::string_view event_reason = "Inspector";
  caf::timespan work_timeout{0}; ///< How long a node may work on it, in addition to `node_timeout`
};

/// Responds with JSON that clients must not cache.
void respond(const apiserver::http_exchange& x, int code, const api::json::object& body);
void reject(const apiserver::http_exchange& x, const api::status& status);

/// Serves a request that an API server has passed on.
void serve(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& user);
/// Serves a request to this node's own port. With `all_nodes`, the client's certificate is valid for other nodes too.
void serve_direct(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& user,
                  bool all_nodes);
/// Responds with what blocks an object, or with its path through the cluster. Reads only what the user may read.
task<> serve_object(inspector_state& state, apiserver::http_exchange_ptr x, apiserver::user user, bool follow);

/// `action` is the path below `/troupe/v1/upgrade/`.
[[nodiscard]] tl::expected<node_request, api::status> parse_upgrade_request(const inspector_config& config,
                                                                            std::string_view action,
                                                                            const net::http::query_parameters& query,
                                                                            std::string_view body);

} // namespace troupe::actors::inspector
