#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"

namespace troupe::actors::inspector {

/// Serves `GET inspect/<path>` by calling one of its two functions on each node. They get the parameters of the URL as
/// strings.
struct node_query {
  std::string_view path;
  json::object (*report)(inspector_state&, const json::object& parameters) = nullptr;
  task<json::object> (*report_later)(inspector_state&, const json::object& parameters) = nullptr;
};

/// Returns null for an unknown path.
[[nodiscard]] const node_query* find_node_query(std::string_view path);
/// Returns the argument of `inspector_state::gather` for a `node_query`.
[[nodiscard]] json::object node_question(std::string_view path, json::object parameters);

} // namespace troupe::actors::inspector
