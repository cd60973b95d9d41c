#pragma once
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/diagnostics/why/notebook.hpp"

namespace troupe::policies::inspection {

/// Lines of a container log that illustrate a cause.
struct log_sample {
  std::vector<std::string> lines;
  bool is_truncated = false; ///< The read limit was reached, so these may not be the last lines.
};

/// A root cause, and the objects that it breaks.
struct problem {
  reason cause;
  std::vector<std::string> affected; ///< With the namespace in front, if that is not the namespace of the cause
  log_sample log = {};
};

struct scan_result {
  std::vector<problem> problems;
  std::size_t examined = 0;                      ///< Not counting objects that were examined through their owners
  std::set<std::string> unreadable, unavailable; ///< As in `evidence`
  std::vector<reason> notices;
  std::set<std::string> failure_checks = {}; ///< See `failure_checks_of`.
};

/// Examines all objects of a namespace, or of the cluster if `ns` is empty. It lists each type once. Call it again with
/// the gaps filled until there are none. The error is that of reading the namespace or its pods.
[[nodiscard]] tl::expected<scan_result, read_error> scan(const std::string& ns, notebook& notes, api::time_point now,
                                                         const health_report& report = {});

} // namespace troupe::policies::inspection
