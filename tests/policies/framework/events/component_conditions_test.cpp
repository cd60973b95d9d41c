#include "policies/framework/events/component_conditions.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

TEST(component_conditions, the_transition_time_changes_only_with_the_status) {
  const auto node = api::object::parse(R"({"metadata": {"name": "n"}, "status": {"conditions": [
    {"type": "A", "status": "True", "reason": "Broken", "message": "first"}]}})");
  auto patched = [&](const component_failure& failure) {
    return component_conditions_patch(*node, {{"A", failure}}, {}).value().at("status").at("conditions").at(0);
  };
  EXPECT_FALSE(component_conditions_patch(*node, {{"A", {"Broken", "first"}}, {"B", {}}}, {}));
  EXPECT_EQ(patched({"Broken", "second"}).at("message"), "second");
  EXPECT_FALSE(patched({"Broken", "second"}).as_object().contains("lastTransitionTime"));
  EXPECT_EQ(patched({"Broken", std::string(5000, 'x')}).at("message").as_string().size(), 2048U);
  EXPECT_EQ(patched({}).at("status"), "False");
  EXPECT_TRUE(patched({}).as_object().contains("lastTransitionTime"));
}

} // namespace
} // namespace troupe::policies::node
