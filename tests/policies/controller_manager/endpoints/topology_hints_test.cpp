#include "policies/controller_manager/endpoints/endpoint_slices.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct topology_hints_test : testing::Test {
  static api::object_ptr zoned_node(char zone, std::string_view cpu = "4", std::string_view spec = "{}") {
    return api::object::make(
        document(fmt::format("{{'metadata':{{'name':'{0}','labels':{{'topology.kubernetes.io/zone':'{0}'}}}},"
                             "'spec':{2},'status':{{'allocatable':{{'cpu':'{1}'}},"
                             "'conditions':[{{'type':'Ready','status':'True'}}]}}}}",
                             zone, cpu, spec)));
  }

  /// Creates one ready endpoint for each letter of `zones`.
  error_or<> add_hints(const std::string& service, std::string_view zones) {
    endpoints.clear();
    for (const char zone : zones)
      endpoints.push_back(document(fmt::format("{{'conditions':{{'ready':true}},'zone':'{}','nodeName':'n'}}", zone)));
    std::vector<json::object*> pointers;
    pointers.reserve(endpoints.size());
    for (auto& each : endpoints)
      pointers.push_back(&each);
    return set_topology_hints(*api::object::make(document(service)), pointers, zoned_nodes);
  }

  /// Returns the hinted zone of each endpoint, or the reason why there are no hints.
  std::string automatic(std::string_view zones) {
    const auto added = add_hints("{'metadata':{'annotations':{'service.kubernetes.io/topology-mode':'Auto'}},"
                                 "'spec':{'trafficDistribution':'PreferSameNode'}}",
                                 zones);
    std::string out = added ? "" : added.error().message();
    for (const auto& each : endpoints)
      if (const auto* hints = each.if_contains("hints")) out += hints->at("forZones").at(0).at("name").as_string();
    return out;
  }

  api::object_table zoned_nodes;
  std::vector<json::object> endpoints;
};

TEST_F(topology_hints_test, follow_the_traffic_distribution) {
  const auto hints_for = [&](const std::string& preference) {
    EXPECT_TRUE(add_hints("{'spec':{'trafficDistribution':'" + preference + "'}}", "a"));
    return json::serialize(endpoints[0]["hints"]);
  };
  EXPECT_EQ(hints_for("PreferClose"), R"({"forZones":[{"name":"a"}]})");
  EXPECT_EQ(hints_for("PreferSameZone"), R"({"forZones":[{"name":"a"}]})");
  EXPECT_EQ(hints_for("PreferSameNode"), R"({"forZones":[{"name":"a"}],"forNodes":[{"name":"n"}]})");
  EXPECT_EQ(hints_for(""), "null");
}

TEST_F(topology_hints_test, give_each_zone_endpoints_in_proportion_to_its_cpu) {
  for (const char zone : {'a', 'b', 'c'})
    zoned_nodes.put(zoned_node(zone));
  EXPECT_EQ(automatic("abc"), "abc");
  EXPECT_EQ(automatic("aaa"), "acb");
  EXPECT_EQ(automatic("aabbccc"), "aabbccc");
  zoned_nodes.put(zoned_node('c', "8"));
  EXPECT_EQ(automatic("aabc"), "acbc");
}

TEST_F(topology_hints_test, are_left_out_if_they_could_overload_endpoints) {
  zoned_nodes.put(zoned_node('a'));
  zoned_nodes.put(zoned_node('b', "4", "{'taints':[{'key':'node-role.kubernetes.io/control-plane'}]}"));
  EXPECT_EQ(automatic("ab"), "all ready nodes are in one zone");
  zoned_nodes.put(zoned_node('b'));
  EXPECT_EQ(automatic("aab"), "3 ready endpoints are too few to serve 2 zones evenly");
  zoned_nodes.put(zoned_node('c', "0"));
  EXPECT_TRUE(automatic("aabb").starts_with("every ready node needs"));
}

TEST_F(topology_hints_test, depend_only_on_the_capacity_of_nodes) {
  const auto node = zoned_node('a');
  EXPECT_FALSE(changes_zone_capacity(node.get(), zoned_node('a', "4000m", "{'podCIDR':'10.0.0.0/24'}").get()));
  EXPECT_TRUE(changes_zone_capacity(node.get(), zoned_node('a', "8").get()));
  EXPECT_TRUE(changes_zone_capacity(node.get(), nullptr));
}

} // namespace
} // namespace troupe::policies::controllers
