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
  const auto saved = api::decode_document<flight_recording>(api::parse_or_empty(R"({"omittedActors": 3, "actors": [
    {"name": "proxy", "stall": {"stack": ["wait\u001b"]}}, {"name": "dns", "lastMessages": [{"type": "tick"}, 1]}]})"));
  EXPECT_THAT(recording_text(saved, ""), testing::HasSubstr("  at wait^[\n"));
  EXPECT_THAT(recording_text(saved, "dns"), testing::HasSubstr("tick"));
  EXPECT_THAT(recording_text(saved, "dns"), testing::Not(testing::HasSubstr("proxy")));
  EXPECT_THAT(recording_text(saved, "dns"), testing::Not(testing::HasSubstr("--actor")));
  EXPECT_THAT(recording_text(saved, "typo"), testing::HasSubstr("has no actor \"typo\""));
}

TEST(flight_recording, the_culprit_and_the_stalled_actors_come_first_and_the_idlest_are_omitted) {
  std::vector<recording_candidate> candidates;
  for (std::uint64_t id = 1; id <= 10; ++id)
    candidates.push_back({.actor = {.id = id}, .active_ns = static_cast<std::int64_t>(id)});
  candidates[1].actor.stall.emplace();
  flight_recording recording;
  add_recorded_actors(recording, candidates, 1, [](std::uint64_t) {
    return std::vector<recent_message>{{.type = std::string(recording_bytes_max / 4, 'x')}};
  });
  ASSERT_EQ(recording.actors.size(), 3U);
  EXPECT_EQ(recording.actors[0].id, 1U);
  EXPECT_EQ(recording.actors[1].id, 2U);
  EXPECT_EQ(recording.actors[2].id, 10U);
  EXPECT_EQ(recording.omitted_actors, 7U);
}

TEST(flight_recording, an_unreadable_file_is_still_listed) {
  EXPECT_EQ(summarize_recording(3, {}).reason, "(unreadable)");
  const auto summary =
      summarize_recording(3, api::encode_document(flight_recording{.reason = "ActorCrashed", .actor = "dns"}));
  EXPECT_EQ(summary.id, 3U);
  EXPECT_EQ(summary.reason, "ActorCrashed");
  EXPECT_EQ(summary.actor, "dns");
}

} // namespace
} // namespace troupe::policies::inspection
