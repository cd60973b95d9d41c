#include "policies/framework/tracing/recent_activity.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

TEST(recent_activity, old_messages_do_not_hide_a_slow_one) {
  recent_activity activity;
  for (int i = 0; i < 1'000; ++i)
    activity.add({.type = "get", .handler_ns = 500}, 1);
  const auto later = 2 * recent_activity::period_ns;
  activity.add({.type = "put", .started_ns = later, .queue_ns = 7'000, .handler_ns = 100'000'000}, 1);
  EXPECT_EQ(activity.total().handler_p50_ns, 100'000'000U);
  EXPECT_EQ(activity.total().queue_p99_ns, 7'000U);
  activity.add({.type = "get", .started_ns = later + recent_activity::period_ns}, 1);
  EXPECT_EQ(activity.total().count, 2U);
  EXPECT_EQ(activity.by_type().at(0).type, "put");
  activity.advance(3 * later);
  EXPECT_EQ(activity.total(), message_timing());
  EXPECT_STREQ(activity.last_messages().back().type, "get");
}

TEST(recent_activity, is_bounded_and_loses_no_count) {
  const std::vector<std::string> names(500, "type");
  recent_activity activity;
  for (std::uint32_t i = 1; i <= names.size(); ++i) {
    activity.add_bytes(i, i, 10);
    activity.add({.type = names[i - 1].c_str(), .sender = i, .sender_process = i}, 1);
    const auto kept = activity.last_messages();
    for (std::size_t age = 0; age < kept.size(); ++age)
      ASSERT_EQ(kept[kept.size() - 1 - age].sender, i - age);
  }
  std::uint64_t messages = 0;
  for (const auto& from : activity.senders()) {
    EXPECT_EQ(from.bytes, std::uint64_t{10} * from.count);
    messages += from.count;
  }
  EXPECT_EQ(messages, 500U);
  EXPECT_EQ(activity.total().count, 500U);
  EXPECT_EQ(activity.by_type().size(), 2U);
  EXPECT_EQ(activity.senders().size(), 129U);
  EXPECT_EQ(activity.last_messages().size(), 32U);
}

} // namespace
} // namespace troupe::policies::inspection
