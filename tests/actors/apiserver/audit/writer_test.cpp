#include "actors/framework/health/reporter.hpp"
#include "tests/actors/apiserver/audit/lines.hpp"

namespace troupe::actors::audit {
namespace {

using writer_test = audit_fixture;

TEST_F(writer_test, writes_what_came_before_it_and_what_comes) {
  log->add(event("/before"));
  start_writer();
  log->add(event("/after"));
  run();
  auto events = out->events();
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(api::string_at(events[0], {"requestURI"}), "/before");
  EXPECT_EQ(api::string_at(events[1], {"requestURI"}), "/after");
}

TEST_F(writer_test, a_full_disk_loses_events_and_no_more) {
  start_writer();
  out->failure = "no space left on device";
  log->add(event("/lost"));
  run();
  EXPECT_EQ(log->lost(), 1U);
  const auto ongoing = [this] {
    return std::ranges::count(health::problems_of(sys), true, &health::listed_problem::ongoing);
  };
  EXPECT_EQ(ongoing(), 1);
  out->failure.clear();
  log->add(event("/written"));
  run();
  EXPECT_EQ(ongoing(), 0);
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "AuditEventsLost");
  EXPECT_EQ(out->events().size(), 1U);
}

TEST_F(writer_test, writes_the_rest_at_its_end) {
  auto it = own(spawn_writer(*self.ptr(), *env, log, out));
  run();
  log->serve({}); // Nobody wakes it any more.
  log->add(event("/last"));
  caf::anon_send_exit(it, caf::exit_reason::user_shutdown);
  run();
  EXPECT_EQ(out->events().size(), 1U);
}

} // namespace
} // namespace troupe::actors::audit
