#include "actors/framework/blocking/worker.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

namespace troupe::actors::runtime {
namespace {

/// For the pool, a job is running until `finish_one` forwards its result.
struct worker_pool_test : testing::Test {
  caf::actor_system_config config;
  caf::actor_system system{config};
  caf::scoped_actor owner{system};
  worker_pool pool{owner.ptr(), environment::production(), 2};
  int started = 0, checks = 0;

  worker_pool_test() {
    pool.grow_when_stalled([this] { ++checks; });
  }
  void submit(int count) {
    for (int lane = 0; lane < count; ++lane)
      pool.submit(std::to_string(lane), [this] {
        ++started;
        return [] { return std::function<void()>(); };
      });
  }
  void finish_one() {
    owner->receive([this](done_atom, std::uint32_t worker, const std::string& lane, const continuation& next) {
      pool.done(worker, lane, next);
    });
  }
};

TEST_F(worker_pool_test, exceeds_its_limit_only_while_jobs_hang) {
  submit(5);
  EXPECT_EQ(started, 2);
  pool.check_progress();
  EXPECT_EQ(started, 4);
  pool.check_progress();
  EXPECT_EQ(started, 5);
  EXPECT_EQ(checks, 2) << "no timer runs unless a lane is waiting";
  for (; started > 0; --started)
    finish_one();
  submit(5);
  EXPECT_EQ(started, 2);
}

TEST_F(worker_pool_test, a_job_of_low_priority_is_overtaken_but_does_not_starve) {
  int started_before = 0;
  submit(2);
  const auto note = [&] {
    started_before = started;
    return nullptr;
  };
  pool.submit("low", note, worker_pool::priority::low);
  submit(40);
  for (int i = 0; i < 42; ++i)
    finish_one();
  EXPECT_EQ(started_before, 2 + static_cast<int>(worker_pool::low_priority_interval) - 1);
}

TEST_F(worker_pool_test, keeps_its_limit_while_jobs_finish) {
  submit(5);
  finish_one();
  pool.check_progress();
  EXPECT_EQ(started, 3);
}

} // namespace
} // namespace troupe::actors::runtime
