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

TEST(text_duration, durations_are_gos) {
  struct {
    std::string_view text;
    std::int64_t nanos;
    std::string_view normal;
  } cases[] = {
      {"0", 0, "0s"},
      {"1h2m3.5s", 3723500000000, "1h2m3.5s"},
      {"90s", 90000000000, "1m30s"},
      {"-1.5h", -5400000000000, "-1h30m0s"},
      {"15ms", 15000000, "15ms"},
      {"1.5us", 1500, "1.5µs"},
      {"7ns", 7, "7ns"},
      {"1h", 3600000000000, "1h0m0s"},
  };
  for (auto& c : cases) {
    EXPECT_EQ(parse_duration(c.text), std::chrono::nanoseconds(c.nanos)) << c.text;
    EXPECT_EQ(format_duration(std::chrono::nanoseconds(c.nanos)), c.normal) << c.text;
  }
  for (auto text : {"", "1", "1d", "h", "1h-2m", "99999999h"})
    EXPECT_EQ(parse_duration(text), std::nullopt) << text;
}

TEST(duration, has_days_only_on_request) {
  EXPECT_EQ(parse_duration_with_days("1d2m"), 24h + 2min);
  EXPECT_EQ(parse_duration("1d2m"), std::nullopt);
}

TEST(duration, can_be_formatted_in_seconds) {
  EXPECT_EQ(format_seconds(std::chrono::minutes(90)), "5400s");
  EXPECT_EQ(format_seconds(std::chrono::milliseconds(-500)), "-0.5s");
}

} // namespace troupe::text
