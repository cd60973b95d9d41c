#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_quantity_functions, calculate_across_units) {
  expect_true({
      "quantity('1Ki') == quantity('1024') && quantity('-1000m') == quantity('-1') && !isQuantity('1 kg')",
      "quantity('1Gi').isGreaterThan(quantity('1G')) && "
      "quantity('50k').add(20).sub(quantity('1k')).asInteger() == 49020",
      "quantity('1500m').asApproximateFloat() == 1.5 && sign(quantity('-1m')) == -1",
  });
  expect_outcomes({
      {"quantity('1500m').asInteger()", "cannot convert value to integer"},
  });
}

} // namespace troupe::policies::cel::examples
