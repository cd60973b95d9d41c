#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "net/http/target.hpp"
#include "policies/api/status.hpp"
#include <optional>
#include <tl/expected.hpp>

namespace troupe::actors::inspector {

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

/// A path below `/troupe/v1/chaos/` without that prefix.
[[nodiscard]] tl::expected<asked, api::status> chaos_asked_by(const inspector_state& s, std::string_view path,
                                                              const net::http::query_parameters& query);

/// `action` is the path below `/troupe/v1/upgrade/`.
[[nodiscard]] tl::expected<asked, api::status>
parse_upgrade_request(const inspector_config& config, std::string_view action, const net::http::query_parameters& query,
                      std::string_view body);

} // namespace troupe::actors::inspector
