#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_equality, goes_by_list_types) {
  expect_true({
      "self.tags == oldSelf.tags && self.ports == oldSelf.ports && self.labels == oldSelf.labels",
      "self.numbers != oldSelf.numbers && self != oldSelf && self.ports[0] == oldSelf.ports[1]",
      "self.tags != ['a', 'c']",
      "self.tags + ['c'] == ['c', 'b', 'a']",
  });
  expect_outcomes({
      {"self.tags + ['b', 'c']", R"(["a","b","c"])"},
      {"(self.ports + oldSelf.ports).map(p, p.name)", R"(["http","https"])"},
      {"size(self.numbers + oldSelf.numbers)", "6"},
  });
}

TEST(cel_equality, crosses_types_of_numbers_only) {
  expect_true({
      "dyn(1) == 1.0 && dyn(1u) == 1 && dyn(1) != '1' && anything.none == null",
  });
}

} // namespace troupe::policies::cel::examples
