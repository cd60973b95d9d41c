#include "policies/controller_manager/endpoints/mirrored_endpoints.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::group_resource services{"", "services"}, sources{"", "endpoints"},
  slices{"discovery.k8s.io", "endpointslices"};
const api::object_key key{"n", "db"};

struct mirrored_endpoints : testing::Test {
  world w;
  void SetUp() override {
    w.put(services, document("{'metadata':{'name':'db','namespace':'n'},'spec':{'ports':[{'port':80}]}}"));
    source("[{'addresses':[{'ip':'192.0.2.1'},{'ip':'192.0.2.2'}],'notReadyAddresses':[{'ip':'192.0.2.3'}],"
           "'ports':[{'port':5432}]}]");
  }
  void source(const std::string& subsets, const std::string& labels = "{'a':'b'}") {
    w.put(sources, document("{'metadata':{'name':'db','namespace':'n','labels':" + labels + "},'subsets':" + subsets +
                            "}"));
  }
  plan next() { return plan_mirrored_endpoints({w.table(services), w.table(sources), w.table(slices)}, key, w.now); }
  json::object only() { return editable(**w.table(slices).begin()); }
};

TEST_F(mirrored_endpoints, become_a_slice) {
  w.run(next());
  auto slice = only();
  EXPECT_EQ(json::serialize(slice.at("endpoints")),
            R"([{"addresses":["192.0.2.1"],"conditions":{"ready":true}},)"
            R"({"addresses":["192.0.2.2"],"conditions":{"ready":true}},)"
            R"({"addresses":["192.0.2.3"],"conditions":{"ready":false}}])");
  EXPECT_EQ(json::serialize(slice.at("ports")), R"([{"name":"","port":5432,"protocol":"TCP"}])");
  EXPECT_EQ(json::serialize(slice.at("metadata").at("labels")),
            R"({"a":"b","kubernetes.io/service-name":"db","endpointslice.kubernetes.io/managed-by":)"
            R"("endpointslicemirroring-controller.k8s.io"})");
  EXPECT_TRUE(next().idle());
}

/// As the API server does.
TEST_F(mirrored_endpoints, stay_when_their_members_are_stored_in_another_order) {
  w.run(next());
  auto slice = only();
  slice["ports"] = json::parse(R"([{"name":"","protocol":"TCP","port":5432}])");
  w.put(slices, slice);
  EXPECT_TRUE(next().idle());
}

TEST_F(mirrored_endpoints, are_followed) {
  w.run(next());
  source("[{'addresses':[{'ip':'192.0.2.9'}],'ports':[{'port':5432}]}]");
  EXPECT_EQ(steps_of(next()).substr(0, 6), "update");
  w.run(next());
  EXPECT_EQ(only().at("endpoints").as_array().size(), 1U);
  source("[{'addresses':[{'ip':'192.0.2.9'}],'ports':[{'port':1}]}]");
  w.run(next());
  EXPECT_EQ(w.table(slices).size(), 1U);
  EXPECT_EQ(api::int_at(only().at("ports").as_array().front(), {"port"}), 1);
}

TEST_F(mirrored_endpoints, are_cut_to_what_a_slice_holds) {
  std::string many;
  for (int i = 0; i < 1'001; ++i)
    many += (i ? ",{'ip':'10.0." : "{'ip':'10.0.") + std::to_string(i / 250) + "." + std::to_string(i % 250) + "'}";
  source("[{'addresses':[" + many + "],'ports':[{'port':80}]}]");
  w.run(next());
  EXPECT_EQ(only().at("endpoints").as_array().size(), 1'000U);
}

TEST_F(mirrored_endpoints, are_left_alone_where_pods_are_selected_or_the_owner_says_so) {
  w.run(next());
  source("[{'addresses':[{'ip':'192.0.2.9'}]}]", "{'endpointslice.kubernetes.io/skip-mirror':'true'}");
  w.run(next());
  EXPECT_TRUE(w.table(slices).empty());
  source("[{'addresses':[{'ip':'192.0.2.9'}]}]");
  w.put(services, document("{'metadata':{'name':'db','namespace':'n'},'spec':{'selector':{'a':'b'}}}"));
  EXPECT_TRUE(next().idle());
}

} // namespace
} // namespace troupe::policies::controllers
