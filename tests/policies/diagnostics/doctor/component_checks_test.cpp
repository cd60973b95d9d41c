#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::doctor {
namespace {

TEST(doctor_components, assignments_are_compared_with_reports_and_nodes) {
  const auto placement = api::json::parse(R"({"disabled": ["ingress"], "items": [
    {"name": "a", "reachable": true, "upgraded": true, "components": ["kubelet", "ingress"], "running": ["kubelet"]},
    {"name": "b", "reachable": true, "upgraded": true, "components": ["store"], "running": []},
    {"name": "c", "reachable": true, "upgraded": false, "components": ["kubelet"]}]})");
  const auto nodes = api::json::parse(R"([{"metadata": {"name": "a"}}])");
  const auto found = check_components(placement.as_object(), nodes.as_array());
  ASSERT_EQ(found.size(), 2U);
  EXPECT_TRUE(found[0].message.starts_with("Node b should run store"));
  EXPECT_EQ(found[1].message, "The kubelet of c has not registered a Node");
}

} // namespace
} // namespace troupe::policies::doctor
