#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_value, memory_and_depth_are_bounded_where_costs_are_low) {
  const std::string cheap[] = {"lists.range(9223372036854775807)", "[[1]]" + repeated(".map(a, a + a)", 60),
                               "[dyn(1)]" + repeated(".map(a, dyn([a, a]))", 60),
                               "[dyn(1)]" +
                                   repeated(".map(a, dyn(" + repeated("[", 50) + "a" + repeated("]", 50) + "))", 50),
                               "['" + repeated("x", 20000) + "'].map(s, s.replace('', s))"};
  for (const auto& expression : cheap)
    EXPECT_TRUE(evaluated(compiled(expression)).over_limit) << expression.substr(0, 60);
}

TEST(cel_value, maps_have_keys_of_four_types) {
  expect_true({
      "{1: 'a', 2: 'b'}[dyn(2u)] == 'b' && {true: 1}[true] == 1",
  });
  expect_outcomes({
      {"{1.5: 1}", "unsupported key type: double"},
      {"{'a': 1, 'a': 2}", "insert failed: key a already exists"},
  });
}

} // namespace troupe::policies::cel::examples
