#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_cost, is_counted_at_run_time) {
  const std::pair<const char*, std::uint64_t> all[] = {{"1", 0},
                                                       {"self.replicas > 0", 3},
                                                       {"self.name in ['a', 'b']", 2},
                                                       {"self.numbers.all(n, n > 0)", 18},
                                                       {"[self.name]", 12},
                                                       {"false && self.replicas > 0", 0}};
  for (const auto& [expression, cost] : all)
    EXPECT_EQ(evaluated(compiled(expression)).cost, cost) << expression;
}

TEST(cel_cost, ends_an_evaluation_at_the_limit) {
  const auto loop = compiled("self.numbers.all(n, n > 0) || true");
  EXPECT_TRUE(evaluated(loop, 18).is_true());
  const auto stopped = evaluated(loop, 17);
  EXPECT_TRUE(stopped.over_limit);
  EXPECT_EQ(stopped.error, "operation cancelled: actual cost limit exceeded");
}

} // namespace troupe::policies::cel::examples
