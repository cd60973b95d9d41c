#pragma once
#include "policies/api/json.hpp"
#include <optional>
#include <string>
#include <vector>

/// The verdicts of `troupe doctor`.
namespace troupe::policies::doctor {

enum class verdict { passed, warning, failed, skipped };

struct finding {
  std::string check;
  verdict status = verdict::passed;
  std::string message; ///< The result or its cause. It goes into support bundles, so it must not quote free text.
  std::string fix{};
  std::string detail{}; ///< An error or a message of another component. Support bundles omit it.
  std::optional<std::int64_t> tolerated_failures{};
};
using findings = std::vector<finding>;

void append(findings& to, const findings& more);
/// Returns `problems`, or a passed finding if there are none.
[[nodiscard]] findings or_passed(findings problems, const std::string& check, const std::string& message);

/// Returns 1 if a check failed, 2 if none failed but one was skipped, and otherwise 0.
[[nodiscard]] int exit_status(const findings& all);
[[nodiscard]] std::string report_text(const findings& all);
[[nodiscard]] api::json::object report_document(const findings& all);

} // namespace troupe::policies::doctor
