#include "policies/apiserver/authentication/reviews.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::authentication {

TEST(webhook_reviews, only_a_clear_yes_counts) {
  EXPECT_EQ(reviewed_user(R"({"status":{"authenticated":true,"user":{"username":"j"}}})")->groups.at(0),
            "system:authenticated");
  for (auto* answer :
       {"", "[]", R"({"status":{"user":{"username":"j"}}})", R"({"status":{"authenticated":true,"user":{}}})"})
    EXPECT_FALSE(reviewed_user(answer)) << answer;
  EXPECT_EQ(reviewed_access(R"({"status":{"allowed":true}})").outcome, authorization::decision::allow);
  for (auto* answer : {"<html>", R"({"status":{"allowed":"true"}})", R"({"status":{"allowed":true,"denied":true}})"})
    EXPECT_EQ(reviewed_access(answer).outcome, authorization::decision::deny) << answer;
}

TEST(webhook_reviews, the_beta_version_has_another_name_for_groups) {
  const authorization::attributes wanted{.who = {"j", "", {"g"}}, .verb = "get", .path = "/x"};
  EXPECT_THAT(access_review(wanted, {}, "v1beta1"),
              testing::HasSubstr(R"("group":["g"],"nonResourceAttributes":{"verb":"get","path":"/x"})"));
  EXPECT_THAT(access_review(wanted, {}, "v1"), testing::HasSubstr(R"("groups":["g"])"));
}

} // namespace troupe::policies::authentication
