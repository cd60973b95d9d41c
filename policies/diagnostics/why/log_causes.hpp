#pragma once
#include "policies/diagnostics/why/log_errors.hpp"
#include "policies/diagnostics/why/notebook.hpp"
#include <span>

namespace troupe::policies::inspection {

/// A setting that explains a logged error.
struct log_cause {
  std::string code, text, fix;
  bool is_guess = false; ///< Only the text of the line supports it, and the line may be about another process.
};
using optional_log_cause = std::optional<log_cause>;

struct log_context {
  const evidence& subject;
  corev1::pod pod;
  corev1::container container;
  const logged_error& error;
  notebook& notes;
  api::time_point now;

  /// Reads from the pod's namespace. It returns nothing if the read is pending or has failed.
  [[nodiscard]] std::span<const api::json::object> read(std::string_view type, std::string_view name = {}) const;
  /// Returns the container's command, its variables and the ConfigMaps that it mounts.
  [[nodiscard]] std::string configuration() const;
};

[[nodiscard]] optional_log_cause explain_by_node_layout(const log_context& at);
[[nodiscard]] optional_log_cause explain_by_token(const log_context& at);
[[nodiscard]] optional_log_cause explain_by_files(const log_context& at);
[[nodiscard]] optional_log_cause explain_by_process(const log_context& at);
[[nodiscard]] optional_log_cause explain_by_variables(const log_context& at);
[[nodiscard]] optional_log_cause explain_by_network(const log_context& at);

} // namespace troupe::policies::inspection
