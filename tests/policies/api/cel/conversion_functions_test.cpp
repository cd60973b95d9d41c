#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_conversion_functions, convert_within_range) {
  expect_true({
      "int('-12') == -12 && int(2.9) == 2 && uint('7') == 7u && double('1e2') == 100.0 && bool('True')",
      "type(1) == int && type(anything.s) == string && type(type(1)) == type",
  });
  expect_outcomes({
      {"int(1e19)", "integer overflow"},
      {"uint(-1)", "unsigned integer overflow"},
      {"int('1x')", "type conversion error from 'string' to 'int'"},
  });
}

} // namespace troupe::policies::cel::examples
