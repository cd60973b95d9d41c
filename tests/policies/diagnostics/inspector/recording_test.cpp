#include "policies/diagnostics/inspector/recording.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

TEST(flight_recording, a_repeated_fault_is_saved_less_often_than_a_new_one) {
  recording_limiter limiter;
  EXPECT_TRUE(limiter.admit("a", std::chrono::seconds(0)));
  EXPECT_FALSE(limiter.admit("b", std::chrono::seconds(29)));
  EXPECT_FALSE(limiter.admit("a", std::chrono::seconds(60)));
  EXPECT_TRUE(limiter.admit("b", std::chrono::seconds(60)));
}

TEST(flight_recording, the_text_has_the_stack_and_no_control_characters) {
  const auto saved = api::parse_or_empty(R"({"omittedActors": 3, "actors": [
    {"name": "proxy", "stall": {"stack": ["wait\u001b"]}}, {"name": "dns", "lastMessages": [{"type": "tick"}, 1]}]})");
  EXPECT_THAT(recording_text(saved, ""), testing::HasSubstr("  at wait^[\n"));
  EXPECT_THAT(recording_text(saved, "dns"), testing::HasSubstr("tick"));
  EXPECT_THAT(recording_text(saved, "dns"), testing::Not(testing::HasSubstr("proxy")));
  EXPECT_THAT(recording_text(saved, "dns"), testing::Not(testing::HasSubstr("--actor")));
  EXPECT_THAT(recording_text(saved, "typo"), testing::HasSubstr("has no actor \"typo\""));
}

} // namespace
} // namespace troupe::policies::inspection
