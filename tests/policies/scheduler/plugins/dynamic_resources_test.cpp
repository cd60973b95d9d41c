#include "policies/scheduler/plugins/dynamic_resources.hpp"
#include "tests/policies/scheduler/town.hpp"
#include "tests/support/message_or_empty.hpp"

namespace troupe::policies::scheduling {
namespace {

struct dynamic_resources_test : town {
  void put(const api::group_resource& type, const std::string& text) {
    all.devices.change(type, nullptr, api::object::make(from_json(text).as_object()));
  }
  void offer(const std::string& node_name, const std::string& devices) {
    put(dra::classes_type, R"({"metadata":{"name":"any"}})");
    put(dra::slices_type, R"({"metadata":{"name":")" + node_name + R"("},"spec":{"driver":"d","nodeName":")" +
                              node_name + R"(","pool":{"name":")" + node_name +
                              R"(","resourceSliceCount":1},"devices":)" + devices + "}}");
  }
  void add_claim(const std::string& rest) {
    put(dra::claims_type, R"({"metadata":{"name":"c","namespace":"default"},)" + rest + "}");
  }
  pod_ptr user = pod("p", R"({"resourceClaims":[{"name":"e","resourceClaimName":"c"}]})");
};

TEST_F(dynamic_resources_test, a_pod_goes_where_its_best_alternative_is) {
  EXPECT_EQ(place(user), "0/3 nodes are available: could not find ResourceClaim \"default/c\".");
  add_claim(R"("spec":{"devices":{"requests":[{"name":"r","firstAvailable":[
    {"name":"two","deviceClassName":"any","count":2},{"name":"one","deviceClassName":"any"}]}]}})");
  offer("a1", "[]");
  EXPECT_EQ(place(user), "0/3 nodes are available: 3 cannot allocate all claims (claim c, request r/one: no device of "
                         "class any matches).");
  offer("a1", R"([{"name":"x"}])");
  EXPECT_EQ(place(user), "a1");
  offer("a2", R"([{"name":"x"},{"name":"y"}])");
  for (int i = 0; i < 10; ++i)
    EXPECT_EQ(place(user), "a2");
}

TEST_F(dynamic_resources_test, a_selector_that_fails_on_one_node_keeps_the_pod_pending) {
  add_claim(R"("spec":{"devices":{"requests":[{"name":"r","exactly":{"deviceClassName":"any",
    "selectors":[{"cel":{"expression":"device.attributes['d'].fast"}}]}}]}})");
  offer("a1", R"([{"name":"x","attributes":{"fast":{"bool":true}}}])");
  EXPECT_EQ(place(user), "a1");
  offer("a2", R"([{"name":"x"}])");
  EXPECT_NE(place(user).find("CEL runtime error: no such key: fast"), std::string::npos) << place(user);
}

TEST_F(dynamic_resources_test, an_allocation_that_keeps_its_only_pod_from_all_nodes_is_given_up) {
  const std::string allocated = R"("status":{"allocation":{"nodeSelector":{"nodeSelectorTerms":[{"matchFields":[
    {"key":"metadata.name","operator":"In","values":["b1"]}]}]}},"reservedFor":)";
  add_claim(allocated + R"([{"uid":"uid-p"}]})");
  EXPECT_EQ(place(user), "b1");
  EXPECT_EQ(message_or_empty(check_devices_reserved(*user, all, *all.find("b1"))), "");
  all.erase_node("b1");
  auto why = how.place(*user, all, chance).error();
  EXPECT_EQ(why.text(), "0/2 nodes are available: 2 resourceclaim not available on the node.");
  EXPECT_EQ(claims_to_deallocate(*user, all, why).size(), 1u);
  add_claim(allocated + R"([{"uid":"other"}]})");
  EXPECT_TRUE(claims_to_deallocate(*user, all, why).empty());
}

TEST_F(dynamic_resources_test, an_extended_resource_comes_from_the_node_or_else_from_a_claim) {
  user = pod("p", R"({"containers":[{"name":"c","resources":{"requests":{"d.io/gpu":"1"}}}]})");
  offer("a1", R"([{"name":"x"}])");
  EXPECT_EQ(place(user), "0/3 nodes are available: 3 Insufficient d.io/gpu.");
  put(dra::classes_type, R"({"metadata":{"name":"any"},"spec":{"extendedResourceName":"d.io/gpu"}})");
  EXPECT_EQ(place(user), "a1");
  const auto first = choose_devices(*user, all, *all.find("a1")).value().claims.at(0);
  EXPECT_TRUE(first.is_new);

  all.put_node(node_object({.name = "b1", .allocatable = R"({"pods":"1","d.io/gpu":"1"})"}));
  const auto with_plugin = choose_devices(*user, all, *all.find("b1")).value();
  EXPECT_TRUE(with_plugin.claims.empty());
  EXPECT_TRUE(with_plugin.extended_status.value().is_null());

  all.devices.change(dra::claims_type, nullptr, first.claim); // An interrupted attempt left its claim behind.
  EXPECT_FALSE(choose_devices(*user, all, *all.find("a1")).value().claims.at(0).is_new);
  EXPECT_FALSE(choose_devices(*user, all, *all.find("b1")));

  auto old = node_object({.name = "a1"})->body();
  api::set_at(old, {"status", "nodeInfo", "kubeletVersion"}, "v1.36.0+troupe-0.1.0");
  all.put_node(api::object::make(std::move(old)));
  EXPECT_NE(place(user).find("1 node(s) must be upgraded"), std::string::npos) << place(user);
}

} // namespace
} // namespace troupe::policies::scheduling
