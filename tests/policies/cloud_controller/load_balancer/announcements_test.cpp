#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::load_balancer {
namespace {

struct announcements_test : testing::Test {
  api::object_table announced, slices, nodes;
  announcements_test() {
    for (auto* name : {"n1", "n2", "n3"})
      node(name, "True");
  }
  void node(const std::string& name, const std::string& ready, const std::string& labels = "{}") {
    nodes.put(api::object::parse(R"({"metadata":{"name":")" + name + R"(","labels":)" + labels +
                                 R"(},"status":{"conditions":[{"type":"Ready","status":")" + ready + R"("}]}})"));
  }
  void service(const std::string& policy, const std::string& address = "192.0.2.9") {
    announced.put(api::object::parse(R"({"metadata":{"namespace":"a","name":"web"},"spec":{"clusterIP":"10.96.0.9",
      "ports":[{"port":53,"protocol":"UDP"}],"externalTrafficPolicy":")" +
                                     policy + R"("},"status":{"loadBalancer":{"ingress":[{"ip":")" + address +
                                     R"("}]}}})"));
  }
  announcement of(std::string_view name) {
    return announcements_of({announced, slices, nodes, "c", name}).begin()->second;
  }
  /// The nodes that may hold the address, which have one rank each.
  std::string candidates() {
    std::string out;
    std::set<std::size_t> ranks;
    for (auto& each : nodes)
      if (auto rank = of(each->name()).own.rank) {
        out += each->name();
        EXPECT_TRUE(ranks.insert(*rank).second);
      }
    return out;
  }
};

TEST_F(announcements_test, healthy_nodes_that_are_not_kept_out_stand) {
  service("Cluster");
  EXPECT_EQ(candidates(), "n1n2n3");
  node("n1", "Unknown");
  node("n2", "True", R"({"node.kubernetes.io/exclude-from-external-load-balancers":"true"})");
  EXPECT_EQ(candidates(), "n3");
  EXPECT_TRUE(of("n3").own.alone);
  node("n3", "Unknown");
  EXPECT_EQ(candidates(), "n1n3") << "a doubtful node is better than none";
}

TEST_F(announcements_test, with_the_policy_local_those_with_endpoints) {
  service("Local");
  EXPECT_EQ(candidates(), "n1n2n3") << "somebody has to refuse the clients";
  slices.put(
      api::object::parse(R"({"metadata":{"namespace":"a","name":"x","labels":{"kubernetes.io/service-name":"web"}},
    "addressType":"IPv4","endpoints":[{"addresses":["10.1.0.1"],"nodeName":"n2"}]})"));
  EXPECT_EQ(candidates(), "n2");
}

TEST_F(announcements_test, only_ipv6_is_relayed) {
  service("Cluster");
  EXPECT_TRUE(of("n1").relayed.empty());
  service("Cluster", "fd00::9");
  auto port = of("n1").relayed.at(0);
  EXPECT_EQ(std::tuple(port.udp, port.port, services::to_text(port.target)), std::tuple(true, 53, "10.96.0.9"));
}

} // namespace
} // namespace troupe::policies::load_balancer
