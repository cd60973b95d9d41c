#include "policies/diagnostics/inspector/actor_stalls.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

struct actor_stalls_test : testing::Test {
  std::optional<stall_kind> after(int samples, std::uint64_t handled_each = 0) {
    for (int i = 0; i < samples; ++i) {
      actor.handled += handled_each;
      found = tracker.observe({actor}, has_idle_thread);
    }
    return found.empty() ? std::nullopt : std::optional(found[0].kind);
  }

  stall_tracker tracker;
  actor_progress actor{.id = 7, .mailbox = 100};
  bool has_idle_thread = false;
  std::vector<actor_stall> found;
};

TEST_F(actor_stalls_test, a_blocked_handler_is_stuck_until_it_returns) {
  actor.thread = 0;
  EXPECT_FALSE(after(5));
  EXPECT_EQ(after(1), stall_kind::stuck_handler);
  EXPECT_FALSE(after(1, 1));
}

TEST_F(actor_stalls_test, a_handler_that_gets_little_cpu_has_more_time) {
  actor.thread = 0;
  actor.thread_cpu = std::chrono::milliseconds(100);
  EXPECT_FALSE(after(30));
  EXPECT_EQ(after(2), stall_kind::stuck_handler);
}

TEST_F(actor_stalls_test, load_and_blocking_work_are_not_stalls) {
  EXPECT_FALSE(after(100));
  has_idle_thread = true;
  EXPECT_FALSE(after(100, 1'000));
  actor.has_own_thread = true;
  EXPECT_FALSE(after(100));
}

TEST_F(actor_stalls_test, a_backlog_beside_an_idle_thread_is_a_problem) {
  has_idle_thread = true;
  EXPECT_EQ(after(16), stall_kind::stalled_mailbox);
  EXPECT_EQ(after(1, 5), stall_kind::slow_mailbox);
}

TEST_F(actor_stalls_test, a_pause_is_reported_at_once_and_recorded_later) {
  has_idle_thread = actor.paused = true;
  ASSERT_EQ(after(1), stall_kind::paused);
  EXPECT_FALSE(found[0].needs_recording());
  EXPECT_TRUE(stall_problem(found[0], "scheduler", "a").fix.starts_with("Run 'troupe inspect resume 7 --node a'"));
  ASSERT_EQ(after(100), stall_kind::paused);
  EXPECT_TRUE(found[0].needs_recording());
  actor.paused = false;
  EXPECT_FALSE(after(1));
}

} // namespace
} // namespace troupe::policies::inspection
