#include "policies/cluster/settings/trial_problems.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::stored_settings {
namespace {

bool fails_trial_of_host_a(const health::listed_problem& problem) { return !trial_problems({problem}, "a").empty(); }

TEST(trial_problems, are_the_ongoing_errors_of_this_host) {
  health::listed_problem problem{{.reason = "IngressNotServed", .subject = "nodes/a", .cause = "the port is taken"}};
  EXPECT_EQ(trial_problems({problem}, "a"), (value_map{{"IngressNotServed", "the port is taken"}}));
  EXPECT_TRUE(trial_problems({problem}, "b").empty());
  problem.warning = true;
  EXPECT_FALSE(fails_trial_of_host_a(problem));
  problem.warning = problem.ongoing = false;
  EXPECT_FALSE(fails_trial_of_host_a(problem));
}

TEST(trial_problems, exclude_those_of_the_cluster_and_of_the_rollout) {
  for (const auto* reason : {"NodeIsolated", "ShardDegraded", "SettingsPending", "SettingsNotSynced"})
    EXPECT_FALSE(fails_trial_of_host_a({{.reason = reason, .subject = "nodes/a"}})) << reason;
}

TEST(trial_problems, include_a_peer_whose_address_has_become_unreachable) {
  EXPECT_TRUE(fails_trial_of_host_a({{.reason = "NodeAddressUnreachable", .subject = "nodes/b"}}));
}

} // namespace
} // namespace troupe::policies::stored_settings
