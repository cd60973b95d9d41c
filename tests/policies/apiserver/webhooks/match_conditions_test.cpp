#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {
namespace {

TEST(match_conditions, a_false_one_goes_before_one_that_fails) {
  const auto declared = yaml("[{expression: 'object.spec.size > 1'}, {expression: \"request.name != 'skip'\"}]");
  const match_conditions all(&declared.as_array());
  EXPECT_EQ(all.hold_for(yaml("{name: a, object: {spec: {size: 2}}}")), true);
  EXPECT_EQ(all.hold_for(yaml("{name: skip, object: {}}")), false);
  EXPECT_EQ(all.hold_for(yaml("{name: a, object: {}}")).error().message(),
            "expression 'object.spec.size > 1' resulted in error: no such key: spec");
  EXPECT_EQ(compile_expression("1", request_variables(), outcome::truth).program.error().message(),
            "must evaluate to bool but got int");
}

} // namespace
} // namespace troupe::policies::webhooks
