#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "net/http/target.hpp"
#include "policies/api/status.hpp"
#include <tl/expected.hpp>

namespace troupe::actors::inspector {

/// To begin or end a fault on a pod, the node runs other programs.
inline constexpr caf::timespan fault_timeout{std::chrono::seconds(20)};

/// What a request wants to know or to have done, for the inspectors of the nodes.
struct asked {
  api::json::object question;
  bool changes = false;   ///< asked by POST
  bool of_a_node = false; ///< the answer is that of one node
  std::string_view reason = "Inspector"; ///< of the Event
  caf::timespan work_timeout{0};         ///< How long a node may work on it, in addition to `node_timeout`.
};

/// Answers with JSON that is not to be kept.
void respond(const apiserver::http_exchange& x, int code, const api::json::object& body);
void refuse(const apiserver::http_exchange& x, const api::status& s);

/// Serves a request that an API server has passed on.
void serve(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& who);
/// Serves a request to this node's own port. `everybody` says whether its certificate is valid for other nodes.
void serve_visitor(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& who,
                   bool everybody);
/// Responds with what blocks an object, or with its path through the cluster. Reads only what the user may read.
task<> serve_object(inspector_state& state, apiserver::http_exchange_ptr x, apiserver::user user, bool follow);

/// `action` is the path below `/troupe/v1/upgrade/`.
[[nodiscard]] tl::expected<asked, api::status>
parse_upgrade_request(const inspector_config& config, std::string_view action, const net::http::query_parameters& query,
                      std::string_view body);

} // namespace troupe::actors::inspector
