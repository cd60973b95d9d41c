#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_optional_functions, carry_absence_along) {
  expect_true({
      "self.?text.orValue('none') == 'none' && self.?name.orValue(self.text) == 'web'",
      "self.?labels['x'].or(self.labels[?'app']).value() == 'web' && !anything.?x.y.z.hasValue()",
      "dyn(self.name).orValue('') == 'web' && dyn(dyn(1).or(optional.of(2))) == 1",
      "self.?name.optMap(n, size(n)) == optional.of(3) && !optional.ofNonZeroValue('').hasValue()",
  });
  expect_outcomes({
      {"[?absent, ?self.numbers.first(), ?self.numbers[?9]]", "[3]"},
      {"absent.value()", "optional.none() dereference"},
  });
}

} // namespace troupe::policies::cel::examples
