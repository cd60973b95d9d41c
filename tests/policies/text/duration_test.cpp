#include "policies/text/duration.hpp"
#include <gtest/gtest.h>

namespace troupe::text {

using namespace std::chrono_literals;

TEST(text_duration, parses_go_syntax) {
  EXPECT_EQ(parse_duration("0"), 0s);
  EXPECT_EQ(parse_duration("+1h30m"), 90min);
  EXPECT_EQ(parse_duration("-.5s"), -500ms);
  EXPECT_EQ(parse_duration("1.m2us"), 60s + 2us);
}

TEST(text_duration, rejects_other_syntax_and_overflow) {
  for (const auto* input : {"", "-", "1", "s", ".s", "1d", "1 s", "1s-1s", "1.2.3s", "inf", "9223372036854775808ns"})
    EXPECT_FALSE(parse_duration(input)) << input;
}

TEST(text_duration, formats_as_go_does) {
  for (const auto* input : {"0s", "1ns", "1.001µs", "-1.5ms", "10s", "1m0.05s", "1h0m0s", "-2562047h47m16.854775808s"})
    EXPECT_EQ(format_duration(parse_duration(input).value()), input);
}

} // namespace troupe::text
