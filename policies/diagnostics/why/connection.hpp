#pragma once
#include "policies/diagnostics/why/notebook.hpp"
#include "policies/proxy/interface/verdict.hpp"

namespace troupe::policies::inspection {

/// A connection from a pod or workload to a Service, pod or workload.
struct connection_query {
  target from, to;
  std::string from_namespace, to_namespace;
  std::string port; ///< A number or name. It may be empty if the destination has exactly one port.
  std::string protocol = "TCP";
};

struct connection_result {
  std::vector<reason> reasons;
  std::vector<std::string> allowed; ///< One line for each destination pod that the client may reach
  std::set<std::string> unreadable;
  std::vector<evidence> ends;
};

/// Evaluates the objects; it sends no traffic. Call it again with the gaps filled until there are none.
[[nodiscard]] tl::expected<connection_result, read_error> explain_connection(const connection_query& query,
                                                                             notebook& notes, api::time_point now);

/// Names the part of each rule that does not match a denied connection.
[[nodiscard]] std::string policy_mismatch(const network_policy::connection& attempt, network_policy::direction way,
                                          std::span<const api::json::object> policies);

} // namespace troupe::policies::inspection
