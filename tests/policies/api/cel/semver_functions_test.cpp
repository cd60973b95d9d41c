#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_semver_functions, order_versions) {
  expect_true({
      "semver('1.10.0').isGreaterThan(semver('1.9.0')) && "
      "semver('1.0.0-rc.2').isLessThan(semver('1.0.0-rc.10'))",
      "semver('1.0.0-rc').compareTo(semver('1.0.0')) == -1 && semver('1.0.0+a') == semver('1.0.0+b')",
      "!isSemver('v1.2') && !isSemver('1.0.0-01') && semver('v01.2', true).minor() == 2",
  });
  expect_outcomes({
      {"semver('1.2')", "No Major.Minor.Patch elements found"},
  });
}

} // namespace troupe::policies::cel::examples
