#pragma once
#include "policies/api/cel/cel.hpp"
#include <initializer_list>

namespace troupe::policies::cel::examples {

struct example {
  std::string_view expression, outcome;
};

/// The variables of all examples: `self` and `oldSelf` of one object type, `anything` of type dyn, and `absent`, an
/// optional int without a value. examples.cpp has their values.
[[nodiscard]] std::span<const variable> variables();
/// Throws if the expression is refused.
[[nodiscard]] program compiled(std::string_view expression);
[[nodiscard]] result evaluated(const program& expression, std::uint64_t cost_limit = call_cost_limit);

/// The value as JSON, the error, or the first message of the compiler with its place, as in "1:5: undefined field 'x'".
[[nodiscard]] std::string outcome_of(std::string_view expression, const options& how = {});
void expect_outcomes(std::initializer_list<example> all, const options& how = {});
void expect_true(std::initializer_list<std::string_view> expressions);
[[nodiscard]] std::string repeated(std::string_view text, int count);

} // namespace troupe::policies::cel::examples
