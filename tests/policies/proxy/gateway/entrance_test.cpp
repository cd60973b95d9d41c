#include "policies/proxy/gateway/entrance.hpp"
#include "world.hpp"

namespace troupe::policies::gateway {
namespace {

using gateway_entrance = gateway_world;

TEST_F(gateway_entrance, the_address_is_the_cluster_ip_unless_a_load_balancer_gives_one) {
  put_gateway(http);
  auto address_with = [&](const std::string& ingress) {
    settle();
    auto body = controllers::editable(*tables[services_type].find({"a", "gateway-g"}));
    api::set_at(body, {"status", "loadBalancer", "ingress"}, json::parse(ingress));
    tables[services_type].put(api::object::make(std::move(body)));
    return gateway_status().at("addresses").at(0).at("value");
  };
  EXPECT_EQ(address_with("[]"), "10.96.0.9");
  EXPECT_EQ(address_with(R"([{"ip": "192.0.2.1", "ports": [{"port": 81, "protocol": "TCP"}]}])"), "192.0.2.1");
  EXPECT_EQ(said(listener_status(0), "Programmed"), "False Pending");
  EXPECT_EQ(address_with(R"([{"ip": "192.0.2.1"}])"), "192.0.2.1");
  put_gateway(http, R"(, "addresses": [{"value": "192.0.2.2"}])");
  EXPECT_EQ(said(gateway_status(), "Programmed"), "False AddressNotUsable");
  EXPECT_EQ(tables[services_type].find({"a", "gateway-g"})->spec().at("loadBalancerIP"), "192.0.2.2");
}

TEST_F(gateway_entrance, the_cluster_ip_is_not_told_while_the_load_balancer_may_be_about_to_answer) {
  resolved_gateway gateway;
  gateway.service = api::object::parse(R"({"metadata": {"creationTimestamp": "1970-01-01T00:00:00Z"},
    "spec": {"type": "LoadBalancer", "clusterIP": "10.96.0.9"}})");
  EXPECT_TRUE(addresses_of(gateway, api::time_point(std::chrono::seconds(2))).empty());
  EXPECT_EQ(addresses_of(gateway, api::time_point(std::chrono::seconds(3))).size(), 1u);
}

TEST_F(gateway_entrance, the_service_of_somebody_else_is_left_alone) {
  put(services_type, "a/gateway-g", "{}");
  put_gateway(http);
  EXPECT_EQ(said(gateway_status(), "Programmed"), "False AddressNotAssigned");
  EXPECT_TRUE(tables[services_type].find({"a", "gateway-g"})->spec().empty());
}

TEST_F(gateway_entrance, every_name_of_a_gateway_gives_one_of_a_service) {
  auto name_for = [](const std::string& name) {
    return service_key(*api::object::parse(R"({"metadata": {"name": ")" + name + "\"}}")).name;
  };
  EXPECT_EQ(name_for("a.b").find('.'), std::string::npos);
  EXPECT_NE(name_for("a.b"), name_for("a-b"));
  EXPECT_EQ(name_for(std::string(253, 'x')).size(), 63u);
}

} // namespace
} // namespace troupe::policies::gateway
