#pragma once
#include "policies/api/json.hpp"
#include <span>

/// The content of a support bundle. Everything in it passes an allow-list, so a new field is omitted until it is
/// listed here. Do not list fields with free text, such as annotations, commands, variables and messages.
namespace troupe::policies::doctor {

struct bundle_source {
  std::string_view file, path; ///< The name in the bundle, and the path in the API
  std::string_view fields;     ///< Of each item, as for `select_fields`
};
[[nodiscard]] std::span<const bundle_source> bundle_sources();

/// The fields of the report, and of the node's cluster.json.
inline constexpr std::string_view report_fields =
    "summary findings.check findings.status findings.message findings.fix";
inline constexpr std::string_view node_fields = "nodeName nodeID founder components disabled disabledInCluster runtime "
                                                "apiPort linkPort clusterCIDR podCIDR serviceCIDR domain";

/// The fields of a flight recording. The paths and users of requests are free text.
inline constexpr std::string_view recording_fields =
    "node version time reason actor omittedActors actors.id actors.name actors.mailbox actors.runningNs "
    "actors.runningType actors.stall actors.lastMessages slowRequests.ageMs slowRequests.durationNs slowRequests.verb "
    "slowRequests.resource slowRequests.code slowRequests.phases";

/// Keeps only `fields`, which are dotted paths separated by spaces. A path applies to each item of a list.
[[nodiscard]] api::json::value select_fields(const api::json::value& document, std::string_view fields);
/// Returns the items of an API response with the source's fields, and with their names and conditions.
[[nodiscard]] api::json::value select_items(const api::json::object& response, const bundle_source& source);

/// Keeps only the time, level, component and event name of each line of Troupe's log.
[[nodiscard]] std::string log_outline(std::string_view log);

} // namespace troupe::policies::doctor
