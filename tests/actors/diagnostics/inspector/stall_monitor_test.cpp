#include "actors/diagnostics/inspector/flight_recorder.hpp"
#include "actors/diagnostics/inspector/recording_files.hpp"
#include "actors/diagnostics/inspector/stall_monitor.hpp"
#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/spawn.hpp"
#include "tests/support/problems.hpp"
#include "tests/tools/store/scratch.hpp"
#include <caf/actor_system.hpp>
#include <caf/scoped_actor.hpp>
#include <gmock/gmock.h>

namespace troupe::actors::inspector {
namespace {

struct culprit_state {
  static inline const char* name = "culprit";
};

task_actor::behavior_type culprit_actor(stateful<culprit_state, task_actor::base>* self,
                                        const std::function<void()>& fault) {
  self->defer("earlier_message", [] {});
  self->defer("fatal_message", fault);
  return no_messages();
}

struct one_thread_config : caf::actor_system_config {
  one_thread_config() { use_handover_scheduler(*this, 1); }
};

struct stall_monitor_test : testing::Test {
  static bool becomes_true(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!condition() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::yield();
    return condition();
  }
  [[nodiscard]] std::string first_recording() const {
    EXPECT_TRUE(becomes_true([&] { return read_recording(data_dir, 1).has_value(); }));
    return api::json::serialize(read_recording(data_dir, 1).value_or(api::json::object()));
  }

  tools::store::test::scratch dir;
  std::string data_dir = dir.path;
  one_thread_config config;
  caf::actor_system system{config};
  caf::scoped_actor owner{system};
  std::shared_ptr<flight_recorder> recorder = std::make_shared<flight_recorder>(
      system, flight_recorder::options{"a", data_dir, "1", environment::production(), health::reporter(*owner)});
};

TEST_F(stall_monitor_test, a_handler_that_blocks_the_only_thread_is_reported_with_its_stack) {
  const stall_monitor monitor(system, recorder, 20);
  std::promise<void> release;
  system.spawn(culprit_actor, std::function<void()>([released = release.get_future().share()] { released.wait(); }));
  const auto saved = first_recording();
  EXPECT_TRUE(lists_problem(system, "ActorStalled"));
  release.set_value();
  EXPECT_THAT(saved, testing::HasSubstr("in its handler for fatal_message"));
#ifndef __SANITIZE_THREAD__ // That sanitizer delays signals.
  EXPECT_THAT(saved, testing::HasSubstr("actor_core::"));
#endif
  EXPECT_TRUE(becomes_true([&] { return !lists_problem(system, "ActorStalled"); }));
}

TEST_F(stall_monitor_test, a_crash_saves_the_last_messages_once) {
  const stall_monitor monitor(system, recorder);
  const std::function<void()> crash = [] { throw std::runtime_error("SECRET"); };
  system.spawn(culprit_actor, crash);
  const auto saved = first_recording();
  EXPECT_THAT(saved, testing::HasSubstr("earlier_message"));
  EXPECT_THAT(saved, testing::Not(testing::HasSubstr("SECRET")));
  system.spawn(culprit_actor, crash);
  EXPECT_TRUE(becomes_true([&] { return recorder->skipped == 1; }));
}

TEST_F(stall_monitor_test, only_the_newest_recordings_are_kept) {
  for (int i = 0; i < 10; ++i)
    ASSERT_TRUE(write_recording(data_dir, "{"));
  EXPECT_THAT(saved_recording_ids(data_dir).value(), testing::ElementsAre(10U, 9U, 8U, 7U, 6U, 5U, 4U, 3U));
  EXPECT_FALSE(read_recording(data_dir, 10));
}

} // namespace
} // namespace troupe::actors::inspector
