#include "policies/diagnostics/inspector/actor_control.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

TEST(actor_control, a_pause_must_end_by_itself_and_leave_the_actors_that_end_it_running) {
  EXPECT_TRUE(check_pausable(1, "scheduler").has_value());
  for (const auto* kind : {"inspector", "links", "store"})
    EXPECT_FALSE(check_pausable(1, kind).has_value()) << kind;
  for (const int seconds : {-1, 0, 1, 600, 601})
    EXPECT_EQ(check_pause_duration(std::chrono::seconds(seconds)).has_value(), seconds == 1 || seconds == 600);
}

TEST(actor_control, a_name_matches_kinds_labels_and_roles) {
  std::vector<actor_sample> actors(4);
  for (std::size_t i = 0; i < actors.size(); ++i)
    actors[i].id = i;
  actors[1].name = actors[2].label = "dns";
  actors[3].roles = {"other", "dns"};
  EXPECT_THAT(actors_matching(actors, "dns"), testing::ElementsAre(1, 2, 3));
}

} // namespace
} // namespace troupe::policies::inspection
