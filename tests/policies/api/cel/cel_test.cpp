#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_program, tells_which_variables_are_used) {
  EXPECT_TRUE(compiled("self.name == oldSelf.name").uses("oldSelf"));
  EXPECT_FALSE(compiled("[1].all(oldSelf, oldSelf > 0)").uses("oldSelf"));
}

TEST(cel_program, finds_variables_with_dots_and_misses_unbound_ones) {
  const variable declared[] = {{"variables.word", string_type()}};
  const auto made = compile("variables.word + '!'", declared).value();
  const boost::json::value word = "hi";
  const binding bound[] = {{"variables.word", &word}};
  EXPECT_EQ(evaluate(made, bound).text().value_or(""), "hi!");
  EXPECT_EQ(evaluate(made, {}).error, "no such attribute(s): variables.word");
}

} // namespace troupe::policies::cel::examples
