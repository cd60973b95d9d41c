#pragma once
#include "policies/api/cel/syntax.hpp"

namespace troupe::policies::cel {

/// What a checked program costs if every variable is as large as it is declared and every loop runs to its end.
[[nodiscard]] std::uint64_t estimate_cost(const program::body& checked);

/// What a loop costs beside its expressions in each round, as the macro does that cel-go expands it to.
[[nodiscard]] std::uint64_t round_cost(loop_kind loop) noexcept;

} // namespace troupe::policies::cel
