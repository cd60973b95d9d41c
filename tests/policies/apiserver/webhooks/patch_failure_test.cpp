#include "policies/apiserver/webhooks/admission_review.hpp"
#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {

TEST(patch_failure, names_the_first_operation_that_does_not_apply) {
  api::status refused;
  refused.code = 422;
  const auto operations =
      yaml("[{op: add, path: /a, value: 1}, {op: remove, path: /a}, {op: remove, path: /a}, {op: test, path: /b}]");
  const auto why = why_not(yaml("{}"), operations, refused);
  EXPECT_EQ(why.text, "remove operation does not apply: /a");
  EXPECT_FALSE(why.of_test);
}

} // namespace troupe::policies::webhooks
