#pragma once
#include "policies/diagnostics/inspector/table.hpp"

/// The message flows between actors, components and nodes. Each node reports what its actors have received.
namespace troupe::policies::inspection {

/// Joins the nodes' reports into the response of `GET flows`. `level` is "component" or "node"; any other value selects
/// actors. The reports are not trusted.
[[nodiscard]] api::json::object join_flows(const api::json::array& reports, std::string_view level);

/// Keeps the flows and links that have `node` at one end.
void select_flows(api::json::object& response, std::string_view node);

/// Returns a line for each of the slowest links. One late probe is not enough if the other end measures no delay.
[[nodiscard]] std::string slow_links_text(const api::json::object& response);

/// Formats the links, and at most `rows_max` flows unless that is 0.
[[nodiscard]] std::string flows_text(const api::json::object& response, std::size_t rows_max);

} // namespace troupe::policies::inspection
