#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_string_functions, count_in_characters) {
  expect_true({
      "'añb'.charAt(1) == 'ñ' && 'añbñ'.indexOf('ñ', 2) == 3 && 'añbñ'.lastIndexOf('ñ', 2) == 1",
      R"('añb'.substring(1, 2) == 'ñ' && '\u2003 a b\n'.trim() == 'a b' && 'añB'.upperAscii() == 'AñB')",
      "'añ'.replace('', '-') == '-a-ñ-' && 'aaa'.replace('a', 'b', 2) == 'bba'",
      R"(self.tags.join('/') == 'a/b' && strings.quote('a\n') == '"a\\n"' && jsonpatch.escapeKey('a/~') == )"
      "'a~1~0'",
  });
  expect_outcomes({
      {"'a,b,'.split(',') + 'añ'.split('') + 'a,b,c'.split(',', 2)", R"(["a","b","","a","ñ","a","b,c"])"},
      {"'abc'.substring(4)", "index out of range: 4"},
  });
}

} // namespace troupe::policies::cel::examples
