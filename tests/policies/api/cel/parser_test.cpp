#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_parser, binds_operators_by_precedence) {
  expect_true({
      "true || false && false",
      "-9223372036854775808 < 0 == !!true",
  });
  expect_outcomes({
      {"1 + 2 * 3 - 4 / 2", "5"},
      {"10 - 3 - 2", "5"},
      {"false ? 1 : true ? 2 : 3", "2"},
      {"[1, 2,] + []", "[1,2]"},
  });
}

TEST(cel_parser, tells_where_the_syntax_is_wrong) {
  expect_outcomes({
      {"(1 + 2", "1:7: Syntax error: missing ')' at '<EOF>'"},
      {"1 2", "1:3: Syntax error: extraneous input '2' expecting <EOF>"},
      {"self.", "1:6: Syntax error: no viable alternative at input '.'"},
      {"9223372036854775808", "1:1: invalid int literal"},
      {"while", "1:1: reserved identifier: while"},
  });
}

TEST(cel_parser, limits_size_and_depth) {
  EXPECT_EQ(outcome_of(repeated("(", 30000)), "-1:0: expression recursion limit exceeded: 250");
  EXPECT_EQ(outcome_of("1" + repeated("+1", 30000)), "-1:0: max recursion depth exceeded");
  EXPECT_EQ(outcome_of("self" + repeated(".a", 30000)), "-1:0: max recursion depth exceeded");
  EXPECT_EQ(outcome_of(repeated(" ", 100001)),
            "-1:0: expression code point size exceeds limit: size: 100001, limit 100000");
  EXPECT_EQ(outcome_of("'\xff'"), "-1:0: expression is not valid UTF-8");
  EXPECT_EQ(outcome_of("true" + repeated("&&true", 5000)), "true");
  EXPECT_EQ(outcome_of(repeated("[", 240) + repeated("]", 240) + ".size()"), "1");
}

} // namespace troupe::policies::cel::examples
