#pragma once
#include "policies/diagnostics/why/why.hpp"

namespace troupe::policies::inspection {

/// How far a reason is from the root cause. The deepest one is reported as the cause.
enum class depth : std::uint8_t {
  notice,     ///< A note: only suspected, or expected, such as a Job that is still running
  symptom,    ///< Only says that something below is wrong
  indirect,   ///< Names a problem, but another reason often has the details
  cause,      ///< The default for a reason that a component or an operator has written
  underlying, ///< Explains other causes, such as a node that is down
  injected,   ///< A chaos test causes it on purpose.
};

struct advice {
  depth level = depth::cause;
  std::string fix; ///< Empty if there is no suggestion.
};

/// This detail turns any reason into a notice.
inline constexpr const char* harmless = "PossiblyIntended";

/// Depends on the reason's code and detail, and never on its text.
[[nodiscard]] advice advice_for(const reason& found);
/// A note has no fix, because it is not known to describe a failure.
[[nodiscard]] std::string shown_fix(const reason& found);
[[nodiscard]] bool is_notice(const reason& found);

/// Returns the first of the deepest reasons, or null if there are only notices.
[[nodiscard]] const reason* root_cause(const std::vector<reason>& reasons);

/// The form of a reason in the API and in `-o json`.
[[nodiscard]] api::json::object document(const reason& found);

} // namespace troupe::policies::inspection
