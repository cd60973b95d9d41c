#include "policies/diagnostics/inspector/message_trace.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

constexpr std::chrono::system_clock::time_point client_now{std::chrono::seconds(1'700'000'000)};

node_results<message_report> message_results(std::string_view nodes) {
  return decode_results<message_report>(api::json::parse(nodes).as_array());
}

TEST(message_trace, messages_of_nodes_with_different_clocks_are_ordered_by_age) {
  const auto results = message_results(R"([
    {"name": "a", "nowNs": 1000, "dropped": 3, "messages": [{"atNs": 900, "type": "late"}, {"atNs": 100, "type": "first"}]},
    {"name": "b", "nowNs": 500000, "unseen": 4, "messages": [{"atNs": 499500, "type": "between"}]},
    {"name": "c", "error": "the node did not respond"}])");
  const auto found = merge_messages(results, client_now);
  ASSERT_EQ(found.entries.size(), 3U);
  EXPECT_EQ(found.entries[0].message.type, "first");
  EXPECT_EQ(found.entries[1].node, "b");
  EXPECT_EQ(found.entries[1].time, "2023-11-14T22:13:19.999999Z");
  EXPECT_EQ(found.dropped, 3U);
  EXPECT_EQ(found.unseen, 4U);
}

TEST(message_trace, a_line_shows_what_a_node_has_omitted_and_skips_invalid_objects) {
  const auto results = message_results(R"([{"name": "a", "nowNs": 0, "messages": [
    {"receiver": {"id": 7, "name": "store"}, "objects": [1, "ns/x"], "elements": 2}]}])");
  EXPECT_THAT(timeline_entry_text(merge_messages(results, client_now).entries.at(0)),
              testing::MatchesRegex("22:13:20.000000Z a +store 7 +<- - +waited +\\? .* ns/x \\(2 objects\\)\n"));
}

TEST(message_trace, only_a_node_that_reports_zero_receivers_or_an_error_has_none) {
  EXPECT_FALSE(may_have_receivers(message_results(R"([{"receivers": 0}, {"receivers": 1, "error": "e"}])")));
  EXPECT_TRUE(may_have_receivers(message_results(R"([{"receivers": 0}, {"receivers": 1}])")));
  EXPECT_TRUE(may_have_receivers(message_results(R"([{"receivers": 0}, {"name": "old"}])")));
}

TEST(message_trace, the_rate_has_a_default_and_a_limit) {
  EXPECT_EQ(trace_rate(0, 3'000), 1'000U);
  EXPECT_EQ(trace_rate(5, 3'000), 5U);
  EXPECT_EQ(trace_rate(std::uint64_t{1} << 32, 3'000), 3'000U);
}

} // namespace
} // namespace troupe::policies::inspection
