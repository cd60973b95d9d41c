#include "actors/framework/base/step_board.hpp"
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using policies::inspection::stage;

api::time_point at_us(std::int64_t us) { return api::time_point(api::duration(us)); }

TEST(step_board, steps_of_an_object_come_back_in_their_order) {
  step_board board;
  board.note("/registry/pods/a/web", at_us(1), stage::created, 5, "apiserver", "jane");
  board.note("/registry/pods/a/other", at_us(2), stage::created, 6, "apiserver", "jane");
  board.note("/registry/pods/a/web", at_us(3), stage::committed, 5, "store", {});
  auto found = board.of("/registry/pods/a/web");
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].detail, "jane");
  EXPECT_EQ(found[1].at, at_us(3));
  EXPECT_TRUE(board.of("/registry/pods/a/nobody").empty());
}

TEST(step_board, the_oldest_steps_go_first_and_never_more_than_a_ring_is_kept) {
  step_board board;
  constexpr std::int64_t many = step_board::ring_size + 100;
  for (std::int64_t i = 1; i <= many; ++i) board.note("/registry/pods/a/web", at_us(i), stage::written, i, "x", {});
  auto found = board.of("/registry/pods/a/web");
  ASSERT_EQ(found.size(), step_board::ring_size);
  EXPECT_EQ(found.front().revision, 101);
  EXPECT_EQ(found.back().revision, many);
}

TEST(step_board, the_same_again_and_what_changes_all_the_time_is_left_out) {
  step_board board;
  for (int i = 0; i < 5; ++i) board.note("/registry/pods/a/web", at_us(i), stage::reconciled, 0, "replicaset", {});
  EXPECT_EQ(board.of("/registry/pods/a/web").size(), 1U);
  for (auto* key : {"/registry/leases.coordination.k8s.io/kube-node-lease/n", "/registry/events/a/e"}) {
    board.note(key, at_us(1), stage::written, 5, "apiserver", "n");
    EXPECT_TRUE(board.of(key).empty()) << key;
  }
}

TEST(step_board, a_long_detail_is_cut_between_two_letters) {
  step_board board;
  std::string text(step_board::detail_bytes_max - 1, 'a');
  board.note("k", at_us(1), stage::reported, 0, "x", text + "µ");
  EXPECT_EQ(board.of("k")[0].detail, text);
}

} // namespace
} // namespace troupe::actors
