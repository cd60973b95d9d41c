#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_estimate, follows_declared_sizes) {
  const std::pair<const char*, std::uint64_t> all[] = {{"self.replicas > 0", 3},
                                                       {"has(self.name)", 1},
                                                       {"self.name == 'abc'", 3},
                                                       {"self.name.matches('^[a-z]+$')", 24},
                                                       {"self.numbers.all(n, n > 0)", 53},
                                                       {"self.numbers.all(a, self.numbers.all(b, a < b))", 663},
                                                       {"self.tags.all(t, t.contains('x'))", 38},
                                                       {"self.name.lowerAscii().contains('x')", 22},
                                                       {"self.labels.all(k, k.matches('^[a-z]+$'))", 27},
                                                       {"self.tags.join(',')", 18},
                                                       {"anything.all(x, true)", unbounded}};
  for (const auto& [expression, cost] : all)
    EXPECT_EQ(compiled(expression).max_cost(), cost) << expression;
}

} // namespace troupe::policies::cel::examples
