#pragma once
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/diagnostics/why/why.hpp"

/// Connects paused, stalled and slow actors with the objects that wait for them.
namespace troupe::policies::inspection {

[[nodiscard]] bool is_stall(const health::listed_problem& found);
/// Whether `add_stall_reasons` has derived `known` from `found`.
[[nodiscard]] bool states_stall(const reason& known, const health::listed_problem& found);

/// Adds each such actor that an object of the evidence needs. It outranks only the reasons that it can have caused.
void add_stall_reasons(std::vector<reason>& reasons, const evidence& e, const health_report& report);

[[nodiscard]] observation health_observation(const health::listed_problem& found, const health_report& report);

} // namespace troupe::policies::inspection
