#include "policies/text/command_line.hpp"
#include "policies/text/encoding.hpp"
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

TEST(command_line, text_cannot_become_an_option) {
  const std::string outside = "--fstab=/x";
  EXPECT_EQ((command_line{"mount", "-t", "nfs", outside}).error(),
            "the argument \"--fstab=/x\" must not start with a dash");
  EXPECT_NE(command_line{"mount"}.add({std::string_view(outside)}).error(), "");
  EXPECT_NE(command_line{"restic"}.append({"restore", outside}).error(), "");
  EXPECT_NE((command_line{"mount", command_line::option(outside, "a")}).error(), "");
  EXPECT_NE((command_line{"mount", std::string("--"), outside}).error(), "");
}

TEST(command_line, values_and_operands_after_the_options_may_start_with_a_dash) {
  const std::string text = "-x";
  const command_line line{"a", "-v", command_line::value(text), command_line::option("--b=", text), "--", text};
  EXPECT_EQ(line.error(), "");
  EXPECT_EQ(line.words(), (std::vector<std::string>{"a", "-v", "-x", "--b=-x", "--", "-x"}));
  EXPECT_EQ(command_line::trusted({"a", text}).error(), "");
}

TEST(command_line, no_word_is_cut_off_at_a_nul_byte) {
  EXPECT_EQ((command_line{"a", command_line::value(std::string_view("b\0c", 3))}).error(),
            "an argument contains a NUL byte");
}

TEST(escape_controls, leaves_nothing_that_a_terminal_interprets) {
  EXPECT_EQ(escape_controls("a\x1b]0;b\a\r\x7f\xc2\x9b"), "a\\x1b]0;b\\x07\\x0d\\x7f\\x9b");
  EXPECT_EQ(escape_controls("\x9b"), replacement_character);
  EXPECT_EQ(escape_controls("größe © 5\n\tb"), "größe © 5\n\tb");
}

} // namespace
} // namespace troupe::text
