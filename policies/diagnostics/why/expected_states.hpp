#pragma once
#include "policies/diagnostics/why/findings.hpp"

/// An object can lack something without having failed: it may still be starting, or have no users. These functions turn
/// its reasons into notes until a failure is observed.
namespace troupe::policies::inspection {

/// Returns what an unready pod is doing, if that is expected at its age. Its reasons can still show a failure.
[[nodiscard]] std::optional<std::string> expected_progress(const evidence& pod, api::time_point now);

/// `reasons` are those of the object and of the objects below it. If they only say that it is not finished yet, this
/// replaces them with notes that have the code InProgress.
void excuse_progress(std::vector<reason>& reasons, const evidence& e, api::time_point now);

/// For an object that no other one is known to need, such as a Service whose replicas do not exist yet.
void excuse_idleness(std::vector<reason>& reasons, const evidence& e);

/// Whether two names differ by a slip. Names that differ only in digits, such as db-1 and db-2, do not.
[[nodiscard]] bool is_misspelling(std::string_view a, std::string_view b);

} // namespace troupe::policies::inspection
