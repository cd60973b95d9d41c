#include "policies/scheduler/interface/neighbours.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::scheduling {
namespace {

api::json::object parsed(std::string_view text) { return api::json::parse(text).as_object(); }

TEST(neighbours, most_pods_have_no_rules) {
  EXPECT_FALSE(read_neighbours(parsed("{}"), "shop"));
  EXPECT_FALSE(read_neighbours(parsed(R"({"affinity": {"nodeAffinity": {}, "podAffinity": {}}})"), "shop"));
}

TEST(neighbours, terms_cover_the_own_namespace_unless_they_say_more) {
  auto rules =
      read_neighbours(parsed(R"({"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "h", "labelSelector": {"matchLabels": {"a": "b"}}},
    {"topologyKey": "h", "namespaces": ["x"]}, {"topologyKey": "h", "namespaceSelector": {}}]}}})"),
                      "shop");
  ASSERT_TRUE(rules);
  ASSERT_EQ(rules->apart.size(), 3u);
  EXPECT_EQ(rules->apart[0].namespaces, std::vector<std::string>{"shop"});
  EXPECT_TRUE(rules->apart[0].pods.matches(parsed(R"({"a": "b"})")));
  EXPECT_EQ(rules->apart[1].namespaces, std::vector<std::string>{"x"});
  EXPECT_FALSE(rules->apart[1].pods.matches(parsed("{}"))) << "no selector selects nothing";
  EXPECT_TRUE(rules->apart[2].namespaces.empty());
  EXPECT_TRUE(rules->apart[2].namespaces_labelled.value().selects_everything());
}

TEST(neighbours, wishes_to_be_apart_weigh_less_than_nothing) {
  auto rules = read_neighbours(parsed(R"({"affinity": {
    "podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 3, "podAffinityTerm": {}}]},
    "podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 5, "podAffinityTerm": {}}]}}})"),
                               "a");
  ASSERT_EQ(rules->preferred.size(), 2u);
  EXPECT_EQ(rules->preferred[0].weight, 3);
  EXPECT_EQ(rules->preferred[1].weight, -5);
}

TEST(neighbours, label_keys_of_a_spread_take_the_values_of_the_pod) {
  auto rules = read_spread(
      parsed(R"({"topologySpreadConstraints": [{"topologyKey": "z", "maxSkew": 2, "matchLabelKeys": ["hash"],
    "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": {"matchLabels": {"a": "b"}}}]})"),
      parsed(R"({"hash": "1"})"), "shop");
  ASSERT_EQ(rules.size(), 1u);
  EXPECT_EQ(rules[0].max_skew, 2);
  EXPECT_FALSE(rules[0].required);
  EXPECT_TRUE(rules[0].pods.matches(parsed(R"({"a": "b", "hash": "1"})")));
  EXPECT_FALSE(rules[0].pods.matches(parsed(R"({"a": "b", "hash": "2"})")));
}

} // namespace
} // namespace troupe::policies::scheduling
