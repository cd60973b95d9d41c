#include "actors/cluster/link/transport.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"
#include "tests/tools/store/scratch.hpp"
#include "tools/troupe/process_problems.hpp"

namespace troupe::tools {
namespace {

using actors::lists_problem;

struct process_problems_test : actors::actor_fixture {
  actors::health::reporter problems{*self.ptr()};
};

TEST_F(process_problems_test, a_lost_or_damaged_roster_is_reported_until_it_is_restored) {
  const store::test::scratch data;
  const auto file = data / "roster.json";
  roster_check roster(data.path);
  EXPECT_FALSE(roster.passes(problems));
  EXPECT_TRUE(lists_problem(sys, "RosterUnreadable"));
  ASSERT_TRUE(actors::link::save_nodes(file, {}));
  std::filesystem::last_write_time(file, std::filesystem::last_write_time(file) - std::chrono::hours(1));
  EXPECT_TRUE(roster.passes(problems));
  EXPECT_FALSE(lists_problem(sys, "RosterUnreadable"));
  store::test::write(file, "{");
  EXPECT_FALSE(roster.passes(problems));
  EXPECT_TRUE(lists_problem(sys, "RosterUnreadable"));
}

TEST_F(process_problems_test, a_full_disk_is_reported_until_it_has_room) {
  report_disk_level(problems, storage::engine::disk_level::low);
  EXPECT_TRUE(lists_problem(sys, "StoreDiskFull"));
  report_disk_level(problems, storage::engine::disk_level::ample);
  EXPECT_FALSE(lists_problem(sys, "StoreDiskFull"));
}

TEST_F(process_problems_test, only_lasting_obstacles_are_reported) {
  report_obstacles(problems, "no server", "no server");
  EXPECT_TRUE(actors::health::problems_of(sys).empty());
  pass(std::chrono::seconds(61));
  report_obstacles(problems, "no server", "no server");
  EXPECT_TRUE(lists_problem(sys, "PlacementNotApplied"));
  EXPECT_TRUE(lists_problem(sys, "KeysNotUpdated"));
  report_obstacles(problems, "", "");
  EXPECT_TRUE(actors::health::problems_of(sys).empty());
}

} // namespace
} // namespace troupe::tools
