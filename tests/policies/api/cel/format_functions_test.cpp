#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_format_functions, validate_names) {
  expect_true({
      "!format.dns1123Label().validate('my-name').hasValue() && "
      "!format.dns1123LabelPrefix().validate('my-').hasValue()",
      "format.dns1035Label().validate('1a').hasValue() && !format.named('unknown').hasValue()",
  });
  expect_outcomes({
      {"format.dns1123Label().validate('a.b')", R"(["must not contain dots"])"},
      {"format.named('uuid').value().validate('x')", R"(["does not match the UUID format"])"},
  });
}

} // namespace troupe::policies::cel::examples
