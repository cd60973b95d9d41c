#include "policies/api/cel/pattern.hpp"
#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_pattern, finds_matches) {
  expect_true({
      "'a1b22'.matches('[0-9]{2}$') && 'a1b22'.find('[0-9]+') == '1' && 'a'.find('x') == ''",
  });
  expect_outcomes({
      {"'a1b22'.findAll('[0-9]+') + 'a1b22'.findAll('[a-z]', 1) + 'baa'.findAll('a*')", R"(["1","22","a","","aa"])"},
      {"'a'.matches('(' + 'a')", "error parsing regexp: missing closing ): `(a`"},
  });
}

TEST(cel_pattern, is_compiled_at_run_time_where_it_is_no_literal) {
  expect_outcomes({{"['a', 'a', 'b', 'a'].map(p, 'a'.matches(p))", "[true,true,false,true]"}});
}

TEST(cel_pattern, is_refused_where_it_is_too_large) {
  EXPECT_TRUE(pattern::compile(R"(^\pL+$)").value().matches("añb"));
  for (const auto& source : {repeated(R"(\pL{0})", 501), repeated("a", 100'001)})
    EXPECT_EQ(pattern::compile(source).error().message(), "error parsing regexp: expression too large");
}

} // namespace troupe::policies::cel::examples
