#pragma once
#include "policies/api/typed_document.hpp"
#include "policies/framework/peer_error.hpp"
#include <tl/expected.hpp>

/// The envelope in which each node responds to a query.
namespace troupe::policies::inspection {

struct query_error {
  std::string message;
  peer_error code = peer_error::other;
};

template <class Report> using query_result = tl::expected<Report, query_error>;

[[nodiscard]] inline tl::unexpected<query_error> query_failure(std::string_view message,
                                                               peer_error code = peer_error::other) {
  return tl::make_unexpected(query_error{std::string(message), code});
}

[[nodiscard]] inline api::json::object encode_error(const query_error& error) {
  if (error.code != peer_error::other) return error_report(error.message, error.code);
  return {{"error", error.message}};
}

template <class Report> [[nodiscard]] api::json::object encode_result(const query_result<Report>& result) {
  return result ? api::encode_document(*result) : encode_error(result.error());
}

/// The report of a query that changes something.
struct action_report {
  std::string done{}; ///< Describes the change for the user and for an Event. Empty if nothing has changed.

  static void fields(auto& self, auto field) { field.omit_empty("done", self.done); }
};

/// One node's response. The collector sets `node` and `name`; everything else comes from the node, and is not trusted.
template <class Report> struct node_result {
  std::uint64_t node = 0;
  std::string name{};
  std::string error{}; ///< If it is set, the report is empty or incomplete.
  peer_error error_code = peer_error::other;
  Report report{};
};

template <class Report> using node_results = std::vector<node_result<Report>>;

template <class Report> [[nodiscard]] node_result<Report> decode_result(const api::json::value& encoded) {
  return {static_cast<std::uint64_t>(api::int_at(encoded, {"node"})), std::string(api::string_at(encoded, {"name"})),
          std::string(api::string_at(encoded, {"error"})), peer_error_in(encoded),
          api::decode_document<Report>(api::object_or_empty(encoded, {}))};
}

template <class Report> [[nodiscard]] node_results<Report> decode_results(const api::json::array& encoded) {
  node_results<Report> out;
  for (const auto& each : encoded)
    out.push_back(decode_result<Report>(each));
  return out;
}

/// Returns the response to a query of several nodes. The results stay encoded, so that a client also receives the keys
/// that the collector's release does not know.
[[nodiscard]] inline api::json::object nodes_response(api::json::array results) {
  api::json::object out;
  out["nodes"] = std::move(results);
  return out;
}

/// Decodes a `nodes_response`.
template <class Report> [[nodiscard]] node_results<Report> decode_nodes(const api::json::object& response) {
  return decode_results<Report>(api::list_at(response, {"nodes"}));
}

} // namespace troupe::policies::inspection
