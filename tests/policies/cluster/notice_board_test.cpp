#include "policies/cluster/notice_board.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(notice_board, a_notice_is_active_until_its_last_publisher_withdraws_it) {
  const health::fitness_notice notice{3, health::notice_kind::linked};
  notice_board board;
  EXPECT_EQ(board.add(1, notice), notice_board::outcome::added);
  EXPECT_EQ(board.add(1, notice), notice_board::outcome::unchanged);
  EXPECT_EQ(board.add(2, notice), notice_board::outcome::added);
  EXPECT_FALSE(board.withdraw(4, notice));
  EXPECT_FALSE(board.withdraw(1, notice));
  EXPECT_TRUE(board.notices_of(1).empty());
  EXPECT_TRUE(board.withdraw(2, notice));
  EXPECT_TRUE(board.active().empty());
}

TEST(notice_board, limits_each_publisher) {
  notice_board board;
  for (std::uint64_t node = 1; node <= notice_board::notices_max; ++node)
    ASSERT_EQ(board.add(1, {node}), notice_board::outcome::added);
  EXPECT_EQ(board.add(1, {0}), notice_board::outcome::too_many);
  EXPECT_EQ(board.add(2, {0}), notice_board::outcome::added);
}

TEST(notice_board, a_worker_publishes_only_its_own_state) {
  const node_identity server{1, "a", true}, worker{2, "w", false};
  std::set<health::notice_kind> allowed;
  for (int number = 0; number <= static_cast<int>(health::last_notice_kind); ++number) {
    const auto kind = static_cast<health::notice_kind>(number);
    EXPECT_TRUE(may_publish(server, {2, kind}));
    EXPECT_FALSE(may_publish(worker, {1, kind}));
    EXPECT_FALSE(may_publish(worker, {2, kind, 1}));
    if (may_publish(worker, {2, kind})) allowed.insert(kind);
  }
  using enum health::notice_kind;
  EXPECT_EQ(allowed, (std::set{reporting, stopping, impaired}));
}

} // namespace
} // namespace troupe::policies::cluster
