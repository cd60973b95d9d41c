#include "policies/framework/tracing/traceparent.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::tracing {
namespace {

TEST(traceparent_header, invalid_values_are_rejected) {
  const auto valid = format_traceparent({{1, 0xab}, 3, true});
  EXPECT_EQ(valid, "00-000000000000000100000000000000ab-0000000000000003-01");
  for (const auto& value : {valid + "-", valid + "0", " " + valid, "ff" + valid.substr(2), "01" + valid.substr(2) + "x",
                            format_traceparent({{}, 3, true}), format_traceparent({{1, 2}, 0, true})})
    EXPECT_FALSE(parse_traceparent(value)) << value;
  EXPECT_TRUE(parse_traceparent("01" + valid.substr(2) + "-more"));
}

TEST(traceparent_header, random_values_round_trip_and_only_lowercase_hex_replaces_a_digit) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 10'000; ++round) {
    const traceparent header{{random(), random()}, random(), round % 2 == 0};
    auto value = format_traceparent(header);
    ASSERT_EQ(parse_traceparent(value), header);
    const auto at = random() % value.size();
    ASSERT_FALSE(parse_traceparent(value.substr(0, at)));
    const std::string_view allowed = value[at] == '-' ? "-" : "0123456789abcdef";
    value[at] = static_cast<char>(random());
    ASSERT_EQ(parse_traceparent(value).has_value(), allowed.find(value[at]) != allowed.npos) << value;
  }
}

TEST(traceparent_header, only_a_complete_path_prefix_is_removed) {
  const auto prefix = "/troupe/trace/" + std::string(31, '0') + "7";
  auto path = prefix + "/api/v1";
  EXPECT_EQ(take_trace_prefix(path).low, 7U);
  EXPECT_EQ(path, "/api/v1");
  path = prefix + "7/api";
  EXPECT_FALSE(take_trace_prefix(path));
  EXPECT_EQ(path, prefix + "7/api");
}

TEST(traceparent_header, a_redirect_moves_the_trace_from_the_path_to_the_query) {
  const auto parameter = "troupeTrace=" + std::string(31, '0') + "7";
  EXPECT_EQ(location_without_prefix("/api", "", {0, 7}), "../../../api?" + parameter);
  EXPECT_EQ(location_without_prefix("/api/v1/pods", "limit=1", {0, 7}),
            "../../../../../api/v1/pods?limit=1&" + parameter);
  for (const std::string rest : {"", "limit=1"}) {
    auto query = std::string(rest).append(rest.empty() ? "" : "&").append(parameter);
    EXPECT_EQ(take_trace_parameter(query).low, 7U);
    EXPECT_EQ(query, rest);
  }
  for (const auto& other : {"x" + parameter, parameter + "7", parameter + "&limit=1", std::string()}) {
    auto query = other;
    EXPECT_FALSE(take_trace_parameter(query));
    EXPECT_EQ(query, other);
  }
}

TEST(trace_sampling, a_flood_gets_one_burst_and_then_a_steady_rate) {
  sample_limiter limiter;
  int taken = 0;
  for (int ms = 0; ms <= 10'000; ++ms)
    taken += limiter.try_take(std::chrono::steady_clock::time_point(std::chrono::milliseconds(ms))) ? 1 : 0;
  EXPECT_EQ(taken, sample_limiter::burst + 10);
}

} // namespace
} // namespace troupe::tracing
