#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_unifier, infers_types) {
  for (const auto& [expression, text] : {example{"[] + [1]", "list(int)"},
                                         {"[]", "list(dyn)"},
                                         {"self.?labels", "optional_type(map(string, string))"},
                                         {"anything.n + anything.n", "dyn"},
                                         {"self.ports.map(p, p.name)", "list(string)"},
                                         {"optional.none().orValue(1u)", "uint"}})
    EXPECT_EQ(to_text(compiled(expression).result_type()), text) << expression;
}

TEST(cel_unifier, refuses_types_that_double_again_and_again) {
  EXPECT_EQ(outcome_of("[1]" + repeated(".map(a, {a: a})", 60)), "-1:0: the types of the expression are too complex");
}

} // namespace troupe::policies::cel::examples
