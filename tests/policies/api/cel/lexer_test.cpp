#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_lexer, reads_literals) {
  expect_true({
      "0x1F == 31 && 7u == uint(7) && .5 == 0.5 && 1e3 == 1000.0",
      R"('\x41\101\u0041\U00000041' == 'AAAA' && size('\xff') == 1 && size(b'\xff') == 1)",
      R"(r'\n' == '\\n' && """a"b""" == 'a"b' && bR'\n' == b'\\n')",
  });
  expect_outcomes({
      {"1 + 1 // the rest is a comment", "2"},
  });
}

TEST(cel_lexer, refuses_what_is_no_token) {
  expect_outcomes({
      {"self = 42", "1:6: Syntax error: token recognition error at: '= '"},
      {"'open", "1:1: Syntax error: token recognition error at: ''open'"},
      {R"('\q')", R"(1:1: Syntax error: token recognition error at: ''\q')"},
      {R"('\ud800')", "1:1: invalid unicode code point"},
  });
}

} // namespace troupe::policies::cel::examples
