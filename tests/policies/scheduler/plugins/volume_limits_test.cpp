#include "policies/scheduler/plugins/plugins.hpp"
#include "tests/policies/scheduler/storage_town.hpp"

namespace troupe::policies::scheduling {
namespace {

using volume_limits_test = storage_town;

TEST_F(volume_limits_test, a_node_takes_as_many_volumes_as_its_driver_says) {
  for (std::string_view name : {"one", "two"}) {
    api::json::object source{{"driver", "d"}, {"volumeHandle", name}};
    all.storage.volumes.put(api::object::make(
        {{"metadata", api::json::object{{"name", name}}}, {"spec", api::json::object{{"csi", std::move(source)}}}}));
    add_claim(name, "disks", name);
  }
  std::vector<std::string> nodes;
  for (auto* node : all.order())
    nodes.emplace_back(node->name());
  for (auto& node : nodes) {
    api::json::object driver{{"name", "d"}, {"allocatable", api::json::object{{"count", 1}}}};
    all.storage.node_drivers.put(api::object::make({{"metadata", api::json::object{{"name", node}}},
                                                    {"spec", {{"drivers", api::json::array{std::move(driver)}}}}}));
    all.put_pod(user("on-" + node, "one")->bound_to(node));
  }
  EXPECT_EQ(place(user("p", "two")), "0/3 nodes are available: 3 node(s) exceed max volume count.");
  EXPECT_NE(place(user("p", "one")).substr(0, 3), "0/3") << "that volume is there already";
  all.storage.node_drivers.clear();
  EXPECT_NE(place(user("p", "two")).substr(0, 3), "0/3");
}

TEST_F(volume_limits_test, a_driver_can_require_its_registration) {
  const auto object = [](std::string_view body) { return api::object::make(from_json(body).as_object()); };
  add_class("strict", "d", "WaitForFirstConsumer");
  add_claim("c", "strict");
  add_claim("other", "local");
  all.storage.drivers.put(object(R"({"metadata":{"name":"d"},"spec":{"preventPodSchedulingIfMissing":true}})"));
  EXPECT_EQ(place(user("p", "c")), "0/3 nodes are available: 3 d CSI driver is not installed on the node.");
  EXPECT_NE(place(user("q", "other")).substr(0, 3), "0/3");
  all.storage.node_drivers.put(object(R"({"metadata":{"name":"b1"},"spec":{"drivers":[{"name":"d"}]}})"));
  EXPECT_EQ(place(user("p", "c")), "b1");
}

} // namespace
} // namespace troupe::policies::scheduling
