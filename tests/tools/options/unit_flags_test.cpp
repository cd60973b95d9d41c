#include "tools/options/unit_flags.hpp"
#include <CLI/CLI.hpp>
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

template <class T> T unit_flag_value(T value, const std::string& input, const units::rule& valid) {
  CLI::App app;
  add_unit_flag(app, "--for", value, valid, "Help");
  app.parse(std::vector<std::string>{input, "--for"});
  return value;
}

TEST(unit_flags, store_the_value_in_the_unit_of_the_variable) {
  const auto precise = units::durations(units::millisecond);
  EXPECT_EQ(unit_flag_value(0, "1.5m", units::whole_seconds(0, units::hour)), 90);
  EXPECT_EQ(unit_flag_value(0.0, "250ms", precise), 0.25);
  EXPECT_EQ(unit_flag_value(std::chrono::seconds(1), "1d", precise).count(), 86'400);
  EXPECT_EQ(unit_flag_value(std::string(), "1.5d", precise), "36h");
  EXPECT_EQ(unit_flag_value(std::string(), "", precise), "");
  EXPECT_THROW((void)unit_flag_value(std::string("1s"), "", precise), CLI::ValidationError);
  EXPECT_THROW((void)unit_flag_value(0.0, "-1s", precise), CLI::ValidationError);
}

TEST(unit_flags, values_of_earlier_releases_keep_their_meaning) {
  constexpr std::int64_t forever = std::int64_t{50'000} * 86'400;
  const std::pair<const char*, std::int64_t> rows[] = {{"010", 10},      {"0x10", 16},         {"08", 8},
                                                       {"010s", 10},     {"0.5", 1},           {"1e30", forever},
                                                       {"inf", forever}, {"2000000h", forever}};
  for (const auto& [input, seconds] : rows)
    EXPECT_EQ(unit_flag_value(std::int64_t{5}, input, units::whole_seconds()), seconds) << input;
}

TEST(unit_flags, a_numeric_flag_accepts_an_empty_or_huge_number) {
  EXPECT_EQ(unit_flag_value(5.0, "", units::whole_seconds()), 0);
  EXPECT_EQ(unit_flag_value(5.0, "9999999999", units::whole_seconds()), 50'000.0 * 86'400);
  EXPECT_THROW((void)unit_flag_value(5, "9999999999", units::whole_seconds(0, units::hour)), CLI::ValidationError);
}

} // namespace
} // namespace troupe::tools
