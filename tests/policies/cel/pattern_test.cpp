#include "tests/policies/cel/examples.hpp"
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

} // namespace troupe::policies::cel::examples
