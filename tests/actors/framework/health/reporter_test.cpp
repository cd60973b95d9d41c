#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "policies/framework/health/problems/store_disk_full.hpp"
#include "policies/framework/invariant.hpp"
#include "tests/support/actor_fixture.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::health {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

struct fragile_state {
  static inline const char* name = "fragile";
};

caf::behavior fragile(stateful<fragile_state>* self) {
  return {[self](run_atom) { reporter(*self).raise(store_disk_full, "/data", "no space"); },
          [self](cancel_atom) { reporter(*self).clear(store_disk_full, "/data"); },
          [](tick_atom) { invariant(false, "revisions increase"); }};
}

struct health_reporter_test : actor_fixture {
  health_reporter_test() {
    supervisor::supervisor_config config;
    auto& spec = config.children.emplace_back();
    spec.name = "child";
    spec.make = [this](auto* parent) {
      if (is_broken) throw std::runtime_error("the port is in use");
      return child = own(parent->spawn(fragile));
    };
    own(sys.spawn(supervisor::supervisor, config));
  }
  template <class Atom> void send(Atom message) {
    run();
    notify(child, message);
    run();
  }
  static std::string metrics_page() { return metrics::instruments::instance().page("troupe_health"); }

  caf::actor child;
  bool is_broken = false;
};

TEST_F(health_reporter_test, a_problem_is_listed_and_counted_until_it_is_cleared) {
  send(run_atom::value);
  send(run_atom::value);
  EXPECT_EQ(problems_of(sys).at(0).actor, "fragile");
  EXPECT_THAT(metrics_page(), HasSubstr("troupe_health_problems{reason=\"StoreDiskFull\"} 1"));
  send(cancel_atom::value);
  EXPECT_TRUE(problems_of(sys).empty());
  EXPECT_THAT(metrics_page(), HasSubstr("troupe_health_problems{reason=\"StoreDiskFull\"} 0"));
}

TEST_F(health_reporter_test, a_violated_invariant_restarts_the_actor_and_stays_listed) {
  send(run_atom::value);
  const auto before = child.id();
  send(tick_atom::value);
  pass(1s);
  EXPECT_NE(child.id(), before);
  const auto listed = problems_of(sys);
  ASSERT_EQ(listed.size(), 1U) << "the problem of the stopped actor is gone";
  EXPECT_EQ(listed[0].reason, "InvariantViolated");
  EXPECT_THAT(listed[0].cause, HasSubstr("revisions increase"));
  EXPECT_THAT(metrics_page(), HasSubstr("troupe_health_incidents_total{reason=\"InvariantViolated\"} 1"));
  EXPECT_EQ(violation_record::take(), listed[0].cause);
}

TEST_F(health_reporter_test, a_restart_loop_is_a_problem_until_the_actor_runs_again) {
  is_broken = true;
  pass(90s);
  EXPECT_EQ(problems_of(sys).at(0).reason, "ActorKeepsFailing");
  EXPECT_THAT(problems_of(sys).at(0).cause, HasSubstr("the port is in use"));
  is_broken = false;
  pass(60s);
  EXPECT_TRUE(problems_of(sys).empty());
}

} // namespace
} // namespace troupe::actors::health
