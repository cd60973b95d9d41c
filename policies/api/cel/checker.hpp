#pragma once
#include "policies/api/cel/diagnostics.hpp"
#include "policies/api/cel/syntax.hpp"

/// Unlike in Kubernetes, only the first syntax error is reported, and an invalid clause of a `format` string fails at
/// run time. Some cost estimates are lower, as for `split`, so Troupe can accept a rule that Kubernetes rejects.
namespace troupe::policies::cel {

/// Gives every node its type, every name its slot and every call its overloads. Returns what is wrong; throws a
/// `diagnostic` where it cannot go on.
[[nodiscard]] std::vector<diagnostic> check(program::body& parsed, std::span<const variable> variables,
                                            const options& how);

/// Finds mixed lists and maps, and durations, timestamps and patterns that are none, in a checked tree. Compiles
/// patterns and makes lists of literals once, for all evaluations.
[[nodiscard]] std::vector<diagnostic> prepare_literals(node& root, const options& how);

} // namespace troupe::policies::cel
