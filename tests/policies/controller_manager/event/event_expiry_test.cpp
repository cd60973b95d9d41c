#include "policies/controller_manager/event/event_expiry.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

using namespace std::chrono_literals;

/// Returns the plan for an Event with these fields that was created `age` ago. The time is 2026-11-22T12:00:00Z.
plan plan_for_event(api::duration age, std::string_view fields = "{}") {
  world w;
  auto body = document(fields);
  body["metadata"] = {{"namespace", "default"}, {"name", "e"}, {"creationTimestamp", api::format_time(w.now - age)}};
  w.put(events_type, std::move(body));
  return plan_event_expiry(w.table(events_type), {"default", "e"}, w.now);
}

TEST(event_expiry, an_event_is_deleted_after_an_hour) {
  EXPECT_TRUE(plan_for_event(59min).idle());
  EXPECT_EQ(plan_for_event(59min).requeue_after, api::duration(1min));
  EXPECT_EQ(steps_of(plan_for_event(1h)), "remove events/e");
}

TEST(event_expiry, a_repetition_extends_the_lifetime) {
  EXPECT_EQ(plan_for_event(5h, "{'lastTimestamp':'2026-11-22T11:30:00Z'}").requeue_after, api::duration(30min));
  EXPECT_EQ(plan_for_event(5h, "{'series':{'lastObservedTime':'2026-11-22T11:40:00.000000Z'}}").requeue_after,
            api::duration(40min));
}

TEST(event_expiry, a_repetition_that_the_controller_has_not_seen_prevents_the_deletion) {
  EXPECT_NE(plan_for_event(1h).batches.at(0).at(0).resource_version, "");
}

TEST(event_expiry, a_wrong_client_clock_does_not_change_the_lifetime) {
  EXPECT_EQ(plan_for_event(1min, "{'lastTimestamp':'1970-01-02T00:00:00Z'}").requeue_after, api::duration(59min));
  EXPECT_EQ(steps_of(plan_for_event(1h, "{'lastTimestamp':'2036-01-01T00:00:00Z'}")), "remove events/e");
}

} // namespace
} // namespace troupe::policies::controllers
