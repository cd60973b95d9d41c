#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_operator_functions, refuse_what_has_no_result) {
  expect_outcomes({
      {"9223372036854775807 + 1", "integer overflow"},
      {"-9223372036854775808 / -1", "integer overflow"},
      {"0u - 1u", "unsigned integer overflow"},
      {"1 % 0", "modulus by zero"},
      {"self.numbers[3]", "index out of bounds: 3"},
      {"self.labels['x']", "no such key: x"},
  });
}

TEST(cel_operator_functions, compare_and_look_up) {
  expect_true({
      "1 < 1.5 && 2u > -1 && 'a' < 'b' && -7 % 3 == -1 && 'app' in self.labels && !(4 in self.numbers)",
  });
}

} // namespace troupe::policies::cel::examples
