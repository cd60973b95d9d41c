#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_list_functions, summarize_and_rearrange) {
  expect_true({
      "!self.numbers.isSorted() && self.numbers.sort() == [1, 2, 3] && [1.0].filter(x, false).sum() == 0.0",
      "sets.contains([1, 2], [2]) && sets.equivalent([1, 1], [1]) && !sets.intersects([1], [2])",
  });
  expect_outcomes({
      {"[self.numbers.sum(), self.numbers.min(), self.numbers.max(), self.numbers.indexOf(2)]", "[6,1,3,2]"},
      {"[[1, 1], lists.range(3).reverse()].flatten().distinct().slice(1, 3)", "[2,0]"},
      {"[1].slice(0, 0).min()", "min called on empty list"},
      {"[1].slice(0, 2)", "cannot slice(0, 2), list is length 1"},
      {"anything.list.sort()", "list elements must have the same type"},
  });
}

} // namespace troupe::policies::cel::examples
