#include "policies/controller_manager/api_config/policy_status.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

TEST(policy_status, is_written_once_for_each_generation) {
  auto& types = schema::registry::builtin();
  const auto fresh =
      api::object::parse(R"({"metadata":{"name":"p","generation":2},"status":{"observedGeneration":1}})");
  const auto written = api::object::make(plan_policy_status(fresh, types).batches.at(0).at(0).body);
  EXPECT_TRUE(written->status().contains("typeChecking"));
  EXPECT_TRUE(plan_policy_status(written, types).idle());
  EXPECT_TRUE(plan_policy_status(nullptr, types).idle());
}

} // namespace troupe::policies::controllers
