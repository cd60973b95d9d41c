#include "actors/framework/informer/backlog.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::informer {
namespace {

shared<update> with_objects(std::size_t count, bool replace, std::int64_t revision) {
  update out{{"", "pods"}, replace, revision, {}, api::object_table()};
  for (std::size_t i = 0; i < count; ++i) {
    const auto pod = api::object::make({{"metadata", {{"name", std::to_string(i)}}}});
    out.changes.push_back({{}, pod});
    out.all->put(pod);
  }
  return share(std::move(out));
}

struct backlog_test : testing::Test {
  void process() {
    backlog.process([this](const update& u) { handled.push_back(u); });
  }

  update_backlog backlog;
  std::vector<update> handled;
};

TEST_F(backlog_test, a_long_list_takes_one_call_per_slice_and_later_updates_wait) {
  constexpr auto count = 2 * update_backlog::slice_size + 1;
  EXPECT_TRUE(backlog.add(with_objects(count, true, 7)));
  process();
  EXPECT_FALSE(backlog.add(with_objects(1, false, 8)));
  EXPECT_FALSE(backlog.add(with_objects(1, false, 9)));
  process();
  process();
  ASSERT_EQ(handled.size(), 3U);
  std::size_t next = 0;
  for (const auto& slice : handled) {
    EXPECT_EQ(slice.replace, next == 0);
    EXPECT_EQ(slice.all.value_or(api::object_table()).size(), count);
    for (const auto& c : slice.changes)
      EXPECT_EQ(c.after->name(), std::to_string(next++));
  }
  EXPECT_EQ(next, count);

  EXPECT_FALSE(backlog.empty());
  process();
  EXPECT_TRUE(backlog.empty());
  ASSERT_EQ(handled.size(), 5U);
  EXPECT_EQ(handled[3].revision, 8);
  EXPECT_EQ(handled[4].revision, 9);
}

TEST_F(backlog_test, a_second_long_list_starts_from_its_beginning) {
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(backlog.add(with_objects(update_backlog::slice_size + 1, true, 7)));
    process();
    process();
  }
  ASSERT_EQ(handled.size(), 4U);
  EXPECT_TRUE(handled[2].replace);
  EXPECT_EQ(handled[2].changes.size(), update_backlog::slice_size);
}

TEST_F(backlog_test, a_long_difference_stays_whole) {
  EXPECT_TRUE(backlog.add(with_objects(update_backlog::slice_size + 1, false, 7)));
  process();
  EXPECT_TRUE(backlog.empty());
}

} // namespace
} // namespace troupe::actors::informer
