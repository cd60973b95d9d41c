#include "policies/controller_manager/autoscaler/horizontal_autoscaler.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

using std::chrono::minutes, std::chrono::seconds;

/// An autoscaler over time: each look says what the metrics want, and scales.
struct course {
  json::object spec;
  std::int64_t replicas;
  autoscaler_memory memory{};
  api::time_point now = noon();
  limited_replicas last{};

  std::int64_t look(std::int64_t wanted, api::duration later = seconds(15)) {
    now += later;
    last = limit_replicas(spec, memory, replicas, wanted, {}, now);
    if (last.replicas != replicas) memory.scaled(spec, replicas, last.replicas, now);
    return replicas = last.replicas;
  }
};

TEST(horizontal_limits, grow_to_twice_as_many_at_a_time) {
  course c{document("{'minReplicas':1,'maxReplicas':50}"), 3};
  EXPECT_EQ(c.look(40), 6);
  EXPECT_TRUE(c.last.limited);
  EXPECT_EQ(c.last.limit_reason, "ScaleUpLimit");
  EXPECT_EQ(c.look(40), 12);
  EXPECT_EQ(c.look(13, minutes(6)), 13);
  EXPECT_EQ(c.last.limit_reason, "DesiredWithinRange");
  course one{document("{'maxReplicas':50}"), 1};
  EXPECT_EQ(one.look(40), 4) << "four are always allowed";
}

TEST(horizontal_limits, are_the_bounds_of_the_autoscaler) {
  course c{document("{'minReplicas':2,'maxReplicas':5}"), 4};
  EXPECT_EQ(c.look(9), 5);
  EXPECT_EQ(c.last.limit_reason, "TooManyReplicas");
  EXPECT_EQ(c.look(1, minutes(6)), 2);
  EXPECT_EQ(c.last.limit_reason, "TooFewReplicas");
}

TEST(horizontal_limits, shrink_only_to_the_highest_of_the_last_five_minutes) {
  course c{document("{'maxReplicas':20}"), 10};
  EXPECT_EQ(c.look(10), 10);
  EXPECT_EQ(c.look(4, minutes(1)), 10);
  EXPECT_EQ(c.last.able_reason, "ScaleDownStabilized");
  EXPECT_EQ(c.look(3, minutes(2)), 10);
  EXPECT_EQ(c.look(3, minutes(2) + seconds(1)), 4) << "the ten are more than five minutes old";
  EXPECT_EQ(c.look(3, minutes(6)), 3);
  EXPECT_EQ(c.last.able_reason, "ReadyForNewScale");
}

TEST(horizontal_limits, follow_the_rates_of_a_behavior) {
  course c{document("{'maxReplicas':100,'behavior':{'scaleUp':{'stabilizationWindowSeconds':0,'selectPolicy':'Max',"
                    "'policies':[{'type':'Pods','value':4,'periodSeconds':60},"
                    "{'type':'Percent','value':50,'periodSeconds':60}]}}}"),
           4};
  EXPECT_EQ(c.look(50), 8) << "four pods are more than half of four";
  EXPECT_EQ(c.last.limit_reason, "ScaleUpLimit");
  EXPECT_EQ(c.look(50), 8) << "the minute is not over";
  EXPECT_EQ(c.look(50, minutes(1)), 12);
  EXPECT_EQ(c.look(50, minutes(1)), 18) << "half of twelve are more than four pods";
}

TEST(horizontal_limits, the_smaller_rate_counts_where_the_policy_says_so) {
  course c{document("{'maxReplicas':100,'behavior':{'scaleDown':{'stabilizationWindowSeconds':0,'selectPolicy':'Min',"
                    "'policies':[{'type':'Pods','value':2,'periodSeconds':60},"
                    "{'type':'Percent','value':50,'periodSeconds':60}]}}}"),
           10};
  EXPECT_EQ(c.look(1), 8);
  EXPECT_EQ(c.last.limit_reason, "ScaleDownLimit");
  EXPECT_EQ(c.look(1), 8);
  EXPECT_EQ(c.look(1, minutes(2)), 6);
}

TEST(horizontal_limits, a_direction_can_be_disabled) {
  course c{document("{'maxReplicas':9,'behavior':{'scaleDown':{'stabilizationWindowSeconds':0,"
                    "'selectPolicy':'Disabled'}}}"),
           5};
  EXPECT_EQ(c.look(1), 5);
  EXPECT_EQ(c.look(9), 9) << "the other one has the usual rates";
}

TEST(horizontal_limits, a_window_holds_growth_back_to_its_lowest_recommendation) {
  course c{document("{'maxReplicas':90,'behavior':{'scaleUp':{'stabilizationWindowSeconds':60}}}"), 5};
  EXPECT_EQ(c.look(5), 5);
  EXPECT_EQ(c.look(8), 5);
  EXPECT_EQ(c.last.able_reason, "ScaleUpStabilized");
  EXPECT_EQ(c.look(7, seconds(50)), 7) << "five is out of the window, eight and seven are in it";
}

TEST(horizontal_limits, memory_does_not_grow) {
  course c{document("{'maxReplicas':20,'behavior':{'scaleUp':{'stabilizationWindowSeconds':0}}}"), 5};
  for (int i = 0; i < 1000; ++i)
    c.look(i % 2 ? 5 : 9);
  EXPECT_LE(c.memory.recommendations.size(), 22u);
  EXPECT_LE(c.memory.added.size() + c.memory.removed.size(), 4u);
}

} // namespace
} // namespace troupe::policies::controllers
