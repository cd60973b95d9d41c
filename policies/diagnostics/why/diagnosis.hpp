#pragma once
#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/why/connection.hpp"
#include "policies/diagnostics/why/scan.hpp"

namespace troupe::policies::inspection {

// The entry points for the CLI and the API, which only fill the notebook's gaps and print the result. Call a function
// again with the gaps filled until there are none.

/// Of an object or a connection.
struct diagnosis {
  std::string object;
  std::vector<reason> reasons = {};
  std::set<std::string> unreadable = {};
  check_scope scope = {};
  log_sample log = {};      ///< The last lines of the container log that belongs to the root cause
  std::string summary = {}; ///< The result if there is no root cause
  bool healthy = false;     ///< There is no problem, and nothing is in progress or unreadable.
};

/// Of a namespace, or of the cluster if `ns` is empty.
struct scan_diagnosis {
  std::string ns;
  scan_result found;
  check_scope scope = {};
};

[[nodiscard]] tl::expected<diagnosis, read_error> diagnose_object(std::string_view object, const std::string& ns,
                                                                  notebook& notes, api::time_point now);
[[nodiscard]] tl::expected<diagnosis, read_error> diagnose_connection(const connection_query& query, notebook& notes,
                                                                      api::time_point now);
[[nodiscard]] tl::expected<scan_diagnosis, read_error> diagnose_namespace(const std::string& ns, notebook& notes,
                                                                          api::time_point now);

/// Counts the objects that are starting, changing or stopping within the expected time.
[[nodiscard]] std::size_t count_in_progress(const std::vector<reason>& reasons);

/// The response of the API. `-o json` prints its "reasons" or "problems".
[[nodiscard]] api::json::object document(const diagnosis& result);
[[nodiscard]] api::json::object document(const scan_diagnosis& result);
[[nodiscard]] std::string diagnosis_text(const diagnosis& result);
[[nodiscard]] std::string diagnosis_text(const scan_diagnosis& result);

} // namespace troupe::policies::inspection
