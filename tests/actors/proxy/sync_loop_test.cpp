#include "actors/framework/base/spawn.hpp"
#include "actors/proxy/sync_loop.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct sync_owner_state {
  static inline const char* name = "sync_owner";
};

/// The test scheduler has no threads, so a test can call the loop between the turns of its actor.
struct sync_loop_test : actor_fixture {
  std::unique_ptr<sync_loop> loop;
  int syncs = 0;

  static task_actor::behavior_type owner(stateful<sync_owner_state, task_actor::base>* actor, sync_loop_test* test) {
    test->loop = std::make_unique<sync_loop>(actor->core(), [test] { ++test->syncs; });
    test->loop->configure({20ms, 100ms, 300ms});
    return no_messages();
  }
  sync_loop_test() {
    own(sys.spawn(owner, this));
    run();
  }
  int syncs_within(caf::timespan period) {
    pass(period);
    return std::exchange(syncs, 0);
  }
};

TEST_F(sync_loop_test, batches_requests_without_postponing_the_sync) {
  loop->request();
  EXPECT_EQ(syncs_within(10ms), 0);
  EXPECT_FALSE(loop->is_idle());
  loop->request();
  EXPECT_EQ(syncs_within(10ms), 1);
  EXPECT_EQ(syncs_within(1s), 0);
  EXPECT_TRUE(loop->is_idle());
}

TEST_F(sync_loop_test, starts_no_sync_during_a_job) {
  loop->request();
  loop->begin_job();
  loop->request();
  loop->reschedule(10ms);
  EXPECT_EQ(syncs_within(1s), 0);
  loop->end_job();
  loop->request();
  EXPECT_EQ(syncs_within(20ms), 1);
}

TEST_F(sync_loop_test, backs_off_until_a_job_succeeds) {
  for (const auto delay : {100ms, 200ms, 300ms, 300ms}) {
    loop->begin_job();
    loop->end_job_with_backoff();
    loop->request();
    EXPECT_EQ(syncs_within(delay - 10ms), 0);
    EXPECT_EQ(syncs_within(10ms), 1);
  }
  loop->begin_job();
  loop->end_job();
  loop->request();
  EXPECT_EQ(syncs_within(20ms), 1);
}

TEST_F(sync_loop_test, rescheduling_replaces_the_pending_sync) {
  loop->reschedule(500ms);
  loop->reschedule(50ms);
  EXPECT_EQ(syncs_within(50ms), 1);
  EXPECT_EQ(syncs_within(1s), 0);
}

} // namespace
} // namespace troupe::actors
