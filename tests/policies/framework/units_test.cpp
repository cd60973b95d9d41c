#include "policies/framework/units.hpp"
#include "policies/text/duration.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::units {
namespace {

TEST(units, durations_have_the_syntax_of_go_and_days) {
  EXPECT_EQ(parse("1h30m", durations(1)).value(), 90 * minute);
  EXPECT_EQ(parse("+.5s", durations(1)).value(), 500 * millisecond);
  EXPECT_EQ(parse("1.5d1us", durations(1)).value(), 36 * hour + 1000);
  EXPECT_EQ(parse("0", durations(1)).value(), 0);
  for (const auto* input : {"", "5", "s", "1 h", "1y", "1H", "-1ns", "50001d", "213504d", "99999999999999999999s"}) {
    EXPECT_FALSE(parse(input, durations(1)).has_value()) << input;
  }
}

TEST(units, sizes_are_quantities) {
  EXPECT_EQ(parse("1.5Gi", sizes(1)).value(), 1536 * mebibyte);
  EXPECT_EQ(parse("2G", sizes(1)).value(), 2'000'000'000);
  EXPECT_EQ(parse("4096", sizes(1)).value(), 4096);
  for (const auto* input : {"", "Mi", "1 Gi", "1GB", "-1", "-1m", "8Ei", "10E", "1e30"}) {
    EXPECT_FALSE(parse(input, sizes(1)).has_value()) << input;
  }
}

TEST(units, a_bare_number_has_the_unit_of_its_rule) {
  const auto mebibytes = sizes(mebibyte, 0, mebibyte << 40).or_number();
  EXPECT_EQ(parse("0.1", durations(millisecond).or_number(second)).value(), 100 * millisecond);
  EXPECT_EQ(parse("1e3", whole_seconds()).value(), 1000 * second);
  EXPECT_EQ(parse("0x10", mebibytes).value(), 16 * mebibyte);
  EXPECT_FALSE(parse("100m", mebibytes).has_value());
  for (const auto* input : {"", "nan", "nan(1)", "inf", "-1", "-1e-30", "1e15", "1e99999", "1h30"}) {
    EXPECT_FALSE(parse(input, whole_seconds()).has_value()) << input;
    EXPECT_FALSE(parse(input, mebibytes).has_value()) << input;
  }
}

TEST(units, rounding_never_turns_a_value_into_zero) {
  EXPECT_EQ(parse("1ns", whole_seconds()).value(), second);
  EXPECT_EQ(parse("1e-30", whole_seconds()).value(), second);
  EXPECT_EQ(parse("-1ns", whole_seconds(-hour)).value(), -second);
}

TEST(units, errors_show_the_range_and_the_valid_forms) {
  EXPECT_EQ(parse("0", durations(second, 10 * minute, 365 * day)).error().message(),
            "\"0\" is not a duration from 10m to 365d; use the units ms, s, m, h or d, as in 1.5s or 1h30m");
  const auto budget = sizes(1, 64 * mebibyte).or_zero();
  EXPECT_EQ(parse("0", budget).value(), 0);
  EXPECT_EQ(parse("1", budget).error().message(), "\"1\" is not a size from 64Mi to under 8Ei, or 0; use the units "
                                                  "Ki, Mi, Gi, k, M or G, as in 512Mi or 1.5G");
}

TEST(units, random_values_survive_formatting) {
  std::mt19937_64 source(1);
  for (int i = 0; i < 2000; ++i) {
    const auto bits = static_cast<std::int64_t>(source() >> (3 + i % 60));
    for (const auto& valid : {durations(1), durations(millisecond), whole_seconds(), durations(day), sizes(1)}) {
      const auto value = bits - bits % valid.step;
      const auto written = canonical_text(value, valid.kind);
      ASSERT_EQ(parse(written, valid).value_or(-1), value) << written;
      ASSERT_EQ(parse(limit_text(value, valid.kind), valid).value_or(-1), value) << written;
      ASSERT_TRUE(valid.step == 1 || written.find_first_not_of("0123456789hms") == std::string::npos) << written;
    }
  }
}

TEST(units, random_text_means_the_same_as_in_go) {
  constexpr std::string_view parts[] = {"0", "1", "59", "999999", ".", "-", "+", "ns", "us", "ms", "s", "m", "h"};
  std::mt19937_64 source(2);
  for (int i = 0; i < 5000; ++i) {
    std::string input;
    for (int count = 0; count <= i % 5; ++count)
      input += parts[source() % std::size(parts)];
    const auto exact = text::parse_duration(input).value_or(std::chrono::nanoseconds(-1)).count();
    const auto expected = exact < 0 || exact > day ? -1 : (exact + second - 1) / second * second;
    ASSERT_EQ(parse(input, durations(second, 0, day)).value_or(-1), expected) << input;
  }
}

} // namespace
} // namespace troupe::units
