#pragma once
#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/why/notebook.hpp"

namespace troupe::policies::inspection {

/// Finds errors in container logs, and the settings that explain them. One instance serves one diagnosis.
class log_examiner {
public:
  /// `checks` receives what was read and what was not, for `add_log_checks`.
  log_examiner(notebook& notes, api::time_point now, std::set<std::string>& checks)
      : notes_(notes), now_(now), checks_(checks) {}

  /// Extends the result of `why(e)`.
  void examine(const evidence& e, std::vector<reason>& reasons);

private:
  void examine_container(const evidence& pod, corev1::container container, std::vector<reason>& reasons);
  [[nodiscard]] std::string_view read(const evidence& pod, const log_source& source);

  notebook& notes_;
  api::time_point now_;
  std::set<std::string>& checks_;
  std::set<node_query> queries_;
};

void add_log_checks(check_scope& scope, const std::set<std::string>& checks);

} // namespace troupe::policies::inspection
