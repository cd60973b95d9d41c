#include "tests/policies/api/cel/examples.hpp"
#include "tests/support/message_or_empty.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

TEST(cel_diagnostics, show_the_line_with_a_caret) {
  EXPECT_EQ(compile("true &&\n self.x == y", variables()).error().message(),
            "ERROR: <input>:2:6: undefined field 'x'\n |  self.x == y\n | .....^\n"
            "ERROR: <input>:2:12: undeclared reference to 'y' (in container '')\n |  self.x == y\n | ...........^");
  EXPECT_EQ(message_or_empty(check_syntax("'é' #")),
            "ERROR: <input>:1:5: Syntax error: token recognition error at: '#'\n | 'é' #\n | .．..^");
  EXPECT_EQ(message_or_empty(check_syntax("unknown.names(are, fine)")), "");
}

} // namespace troupe::policies::cel::examples
