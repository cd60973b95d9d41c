#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_literals, are_checked_with_the_program) {
  expect_outcomes({
      {"[1, 'a']", "1:5: expected type 'int' but found 'string'"},
      {"{'a': 1, 'b': 2.0}", "1:15: expected type 'int' but found 'double'"},
      {"duration('1 day')", "1:10: invalid duration argument"},
      {"timestamp('now')", "1:11: invalid timestamp argument"},
      {"self.name.matches('(')", "1:19: invalid matches argument"},
      {"[dyn(1), dyn('a')]", R"([1,"a"])"},
  });
}

} // namespace troupe::policies::cel::examples
