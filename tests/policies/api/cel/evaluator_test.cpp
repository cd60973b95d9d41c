#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_evaluator, lets_a_deciding_term_win_over_errors) {
  expect_true({
      "1 / 0 > 0 || true",
      "!(self.text == '' && false) && [0, 1].exists(n, 1 / n == 1)",
  });
  expect_outcomes({
      {"1 / 0 > 0 || false", "division by zero"},
      {"[0, 1].exists_one(n, 1 / n == 1)", "division by zero"},
  });
}

TEST(cel_evaluator, checks_dyn_at_run_time) {
  expect_outcomes({
      {"anything.n + anything.s", "no such overload"},
      {"size(anything.n)", "no such overload: size(int)"},
      {"anything.s ? 1 : 2", "no such overload"},
      {"anything.x.y", "no such key: x"},
  });
}

} // namespace troupe::policies::cel::examples
