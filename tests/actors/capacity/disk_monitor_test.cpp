#include "actors/capacity/disk_monitor.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::capacity {
namespace {

struct disk_monitor_test : actor_fixture {};

TEST_F(disk_monitor_test, a_failed_or_full_disk_impairs_the_host_until_it_recovers) {
  const auto reading = std::make_shared<error_or<disk_space>>();
  const auto child = disk_monitor_child(env, {"n1", false, [reading] { return *reading; }});
  own(sys.spawn(supervisor::supervisor, supervisor::supervisor_config{"node", {child}}));
  const auto expect_after = [&](const error_or<disk_space>& next, bool is_hung, bool is_full) {
    *reading = next;
    pass(std::chrono::seconds(12));
    EXPECT_EQ(env->fitness()->has(impairment::disk_hung), is_hung);
    EXPECT_EQ(lists_problem(sys, "DiskUnresponsive"), is_hung);
    EXPECT_EQ(env->fitness()->has(impairment::disk_full), is_full);
    EXPECT_EQ(lists_problem(sys, "DiskFull"), is_full);
  };
  expect_after(disk_space{}, false, false);
  expect_after(failure("the disk hangs"), true, false);
  expect_after(disk_space{1U << 30, 0}, false, true);
  expect_after(disk_space{}, false, false);
}

} // namespace
} // namespace troupe::actors::capacity
