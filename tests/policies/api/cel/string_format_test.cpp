#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_string_format, writes_clauses) {
  expect_outcomes({
      {"'%s is %d%%, %x %X %o %b'.format(['a', 5, 'hi', 255, 8, true])", R"("a is 5%, 6869 FF 10 1")"},
      {"'%.2f %s'.format([1234.567, [1, 'a', {'k': 0.5}]])", R"("1,234.57 [1, \"a\", {\"k\":0.500000}]")"},
      {"'%d'.format([anything.s])",
       "error during formatting: decimal clause can only be used on integers, was given string"},
      {"('%s' + '%s').format([1])", "index 1 out of range"},
  });
}

} // namespace troupe::policies::cel::examples
