#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_time_functions, calculate_with_times) {
  expect_true({
      "self.day - self.since == duration('11h45m44.5s') && self.since + self.period > self.day",
  });
  expect_outcomes({
      {"[self.since.getMonth(), self.since.getDayOfYear(), self.since.getDayOfWeek(), "
       "self.since.getHours('-02:30')]",
       "[1,59,4,9]"},
      {"timestamp('9999-12-31T23:59:59Z') + duration('1s')", "timestamp overflow"},
      {"self.since.getHours('Nowhere')", "unknown time zone Nowhere"},
  });
}

} // namespace troupe::policies::cel::examples
