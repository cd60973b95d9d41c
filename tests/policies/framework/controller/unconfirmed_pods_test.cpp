#include "policies/framework/controller/unconfirmed_pods.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(unconfirmed_pods, a_name_is_reused_until_its_pod_is_confirmed_or_seen) {
  unconfirmed_pods unconfirmed(1);
  api::object_table pods;
  const api::object_key job{"a", "job"};
  const auto next_name = [&](const char* prefix) {
    plan next;
    next.then(create({"", "pods"}, {{"metadata", {{"namespace", "a"}, {"generateName", prefix}}}}));
    unconfirmed.assign_names(job, next, pods);
    return std::string(api::string_at(next.batches[0][0].body, {"metadata", "name"}));
  };
  const auto first = next_name("job-0-");
  EXPECT_TRUE(next_name("job-1-").starts_with("job-1-"));
  EXPECT_EQ(next_name("job-0-"), first);

  unconfirmed.confirm(job, first);
  const auto second = next_name("job-0-");
  EXPECT_NE(second, first);

  pods.put(api::object::make({{"metadata", {{"namespace", "a"}, {"name", second}}}}));
  EXPECT_NE(next_name("job-0-"), second);
}

} // namespace
} // namespace troupe::policies::controllers
