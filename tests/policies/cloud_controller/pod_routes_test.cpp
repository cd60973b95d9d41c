#include "objects.hpp"
#include "policies/cloud_controller/pod_routes.hpp"

namespace troupe::policies::cloud {
namespace {

TEST(pod_routes_test, wrong_routes_go_before_missing_ones_come_and_those_of_others_stay) {
  api::object_table nodes;
  nodes.put(node_of(R"({"providerID":"x://1","podCIDR":"10.244.1.0/24"})", true, "n1"));
  nodes.put(node_of(R"({"providerID":"x://2","podCIDR":"10.244.2.0/24"})", true, "n2"));
  nodes.put(node_of(R"({"podCIDR":"10.244.3.0/24"})", true, "uninitialized"));
  auto listed = json::parse(R"([{"destination":"10.244.1.0/24","providerID":"x://1"},
    {"destination":"10.244.2.0/24","providerID":"x://old"},{"destination":"0.0.0.0/0"},{"destination":7}])");
  std::string steps;
  for (auto& step : plan_routes(nodes, listed.as_array(), "10.244.0.0/16"))
    steps += fmt::format("{} {};", step.operation, api::string_at(step.request, {"providerID"}));
  EXPECT_EQ(steps, "deleteRoute x://old; x://1;createRoute x://2;");
}

TEST(pod_routes_test, the_condition_is_written_when_it_changes) {
  auto patch = network_patch(*node_of("{}"), true, {});
  patch.value().emplace("metadata", json::object());
  auto routed = api::object::make(patch.value());
  EXPECT_FALSE(network_patch(*routed, true, {}));
  EXPECT_TRUE(network_patch(*routed, false, {}));
}

} // namespace
} // namespace troupe::policies::cloud
