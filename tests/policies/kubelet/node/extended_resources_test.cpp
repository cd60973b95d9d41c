#include "policies/kubelet/node/node_object.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(extended_resources, allocatable_follows_capacity) {
  const auto stored = parse_object(R"({
    "capacity": {"cpu": "2", "a.example/new": "4", "a.example/grown": "8", "a.example/same": "1"},
    "allocatable": {"cpu": "1", "a.example/gone": "3", "a.example/grown": "2", "a.example/same": "1"}})");
  EXPECT_EQ(extended_resource_changes(stored, {}),
            parse_object(R"({"a.example/new": "4", "a.example/grown": "8", "a.example/gone": null})"));
}

TEST(extended_resources, the_resources_of_device_plugins_keep_their_own_count) {
  const auto status = parse_object(R"({"capacity": {"a.example/gpu": "2"}, "allocatable": {"a.example/gpu": "1"}})");
  EXPECT_TRUE(extended_resource_changes(status, status).empty());
  EXPECT_TRUE(extended_resource_changes({}, status).empty());
}

} // namespace
} // namespace troupe::policies::node
