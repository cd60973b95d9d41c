#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_macros, loop_over_lists_and_maps) {
  expect_true({
      "self.numbers.all(n, n > 0) && self.numbers.exists(n, n == 2) && !self.numbers.exists_one(n, n > 1)",
      "[1].all(self, [2].all(n, [3].all(n, self + n == 4)))",
  });
  expect_outcomes({
      {"self.numbers.map(n, n > 1, n * 2)", "[6,4]"},
      {"self.labels.filter(k, k != 'app')", R"(["tier"])"},
      {"self.numbers.sortBy(n, -n)", "[3,2,1]"},
  });
}

TEST(cel_macros, take_two_variables) {
  expect_true({
      "self.labels.existsOne(k, v, k == 'app' && v == 'web')",
  });
  expect_outcomes({
      {"self.numbers.transformList(i, n, i > 0, i * n)", "[1,4]"},
      {"self.labels.transformMap(k, v, size(v))", R"({"app":3,"tier":5})"},
      {"self.labels.transformMapEntry(k, v, {v: k})", R"({"front":"tier","web":"app"})"},
      {"self.labels.transformMapEntry(k, v, {1: k})", "insert failed: key 1 already exists"},
  });
}

TEST(cel_macros, refuse_other_arguments) {
  expect_outcomes({
      {"has(self)", "1:5: invalid argument to has() macro"},
      {"[1].all(1, true)", "1:9: argument must be a simple name"},
      {"[1].all(a, a, true)", "1:12: duplicate variable name: a"},
  });
}

} // namespace troupe::policies::cel::examples
