#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_text, is_counted_in_characters_and_checked) {
  expect_true({
      "size('añ😀') == 3 && size(bytes('añ😀')) == 7",
  });
  expect_outcomes({
      {R"(string(b'\xc0\x80'))", "invalid UTF-8 in bytes, cannot convert to string"},
      {"[string(0.5), string(1e6), string(1e-5), string(-0.0)]", R"(["0.5","1e+06","1e-05","-0"])"},
  });
}

} // namespace troupe::policies::cel::examples
