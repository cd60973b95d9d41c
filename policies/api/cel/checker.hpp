#pragma once
#include "policies/api/cel/diagnostics.hpp"
#include "policies/api/cel/syntax.hpp"

namespace troupe::policies::cel {

/// Gives every node its type, every name its slot and every call its overloads. Returns what is wrong; throws a
/// `diagnostic` where it cannot go on.
[[nodiscard]] std::vector<diagnostic> check(program::body& parsed, std::span<const variable> variables,
                                            const options& how);

} // namespace troupe::policies::cel
