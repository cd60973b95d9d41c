#include "policies/framework/tracing/steps.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

api::time_point at_us(int us) { return api::time_point(api::duration(us)); }

std::vector<std::string> texts(const std::vector<noted_step>& steps) {
  std::vector<std::string> out;
  for (auto& s : steps) out.push_back(text_of(s));
  return out;
}

TEST(steps, who_hears_of_a_revision_before_the_api_server_has_its_answer_does_not_come_first) {
  auto way = ordered({{at_us(40), stage::told, 5, "watch cache"},
                      {at_us(60), stage::committed, 5, "store"},
                      {at_us(10), stage::created, 5, "apiserver", "jane"},
                      {at_us(70), stage::scheduled, 0, "scheduler", "host1"},
                      {at_us(90), stage::seen, 6, "kubelet", "host1"},
                      {at_us(75), stage::written, 6, "apiserver", "binding for the scheduler"},
                      {at_us(95), stage::bound, 6, "store", "host1"}});
  EXPECT_THAT(texts(way),
              testing::ElementsAre("written: created for jane", "committed as revision 5", "notified of revision 5",
                                   "scheduled to host1", "written: binding for the scheduler",
                                   "bound to host1, committed as revision 6", "seen by its node host1"));
  EXPECT_EQ(way[1].at, at_us(40)) << "it was committed by then";
  EXPECT_TRUE(std::is_sorted(way.begin(), way.end(), [](auto& a, auto& b) { return a.at < b.at; }));
}

TEST(steps, times_that_are_equal_as_in_a_simulation_do_not_mix_up_the_order) {
  auto way = ordered({{at_us(1), stage::told, 5, "watch cache"},
                      {at_us(1), stage::created, 5, "apiserver", "jane"},
                      {at_us(1), stage::committed, 5, "store"},
                      {at_us(1), stage::reconciled, 5, "replicaset controller", "create for default/web"}});
  EXPECT_THAT(texts(way), testing::ElementsAre("reconciled: create for default/web", "written: created for jane",
                                               "committed as revision 5", "notified of revision 5"));
}

TEST(steps, an_earlier_object_of_the_same_name_is_another_one) {
  auto way = ordered({{at_us(1), stage::created, 5, "apiserver", "jane"},
                      {at_us(2), stage::removed, 6, "apiserver", "jane"},
                      {at_us(4), stage::told, 6, "watch cache"},
                      {at_us(5), stage::created, 8, "apiserver", "joe"}});
  EXPECT_THAT(texts(way), testing::ElementsAre("written: created for joe"));
  way = ordered({{at_us(1), stage::created, 5, "apiserver", "jane"},
                 {at_us(2), stage::removed, 6, "apiserver", "joe"}});
  EXPECT_THAT(texts(way), testing::ElementsAre("written: created for jane", "written: removed for joe"));
}

TEST(steps, a_controller_that_has_nothing_to_do_says_so_once) {
  auto idle = [](int us) { return noted_step{at_us(us), stage::reconciled, 0, "a"}; };
  auto way = ordered({idle(1), idle(2), {at_us(3), stage::reconciled, 0, "a", "scale up"}, idle(4), idle(5)});
  EXPECT_THAT(texts(way), testing::ElementsAre("reconciled: nothing to do", "reconciled: scale up",
                                               "reconciled: nothing to do"));
}

TEST(steps, they_are_read_from_the_answers_of_all_nodes) {
  noted_step s{at_us(17), stage::bound, 5, "store", "host2", "host1"};
  auto shown = document(s);
  shown["object"] = "pods/default/web-1";
  api::json::object answers{{"nodes", api::json::array{api::json::object{{"name", "host1"}, {"steps", {shown}}},
                                                       api::json::object{{"name", "host2"}, {"error", "silent"}}}}};
  EXPECT_THAT(read_steps(answers, "pods/default/web-1"), testing::ElementsAre(s));
  EXPECT_TRUE(read_steps(answers, "pods/default/web").empty());
  EXPECT_TRUE(read_steps({}, "pods/default/web").empty());
}

} // namespace
} // namespace troupe::policies::inspection
