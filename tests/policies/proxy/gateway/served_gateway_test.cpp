#include "policies/proxy/gateway/served_gateway.hpp"
#include "world.hpp"

namespace troupe::policies::gateway {
namespace {

struct gateway_serving : gateway_world {
  std::vector<std::uint16_t> own_ports;
  http_routes::routing_table table() {
    settle();
    auto resolved = resolve();
    ingress::translation out;
    const api::object_table slices;
    translate(
        *api::object::make(served_copy(resolved, resolved.gateways.at({"a", "g"})).value()),
        {tables[services_type], slices, nullptr, [](std::string_view text) { return std::string(text); }, own_ports},
        out);
    return out.table;
  }
};

TEST_F(gateway_serving, a_listener_does_not_take_a_port_of_the_node) {
  put_gateway(http);
  own_ports = {30080};
  EXPECT_TRUE(table().frontends.empty());
}

TEST_F(gateway_serving, rules_are_in_the_order_of_precedence) {
  put_gateway(http);
  put_route("a/z", R"("rules": [{"matches": [{}]}, {"matches": [{"queryParams": [{"name": "q", "value": "1"}]}]},
    {"matches": [{"headers": [{"name": "h", "value": "1"}]}]}, {"matches": [{"method": "GET"}]},
    {"matches": [{"path": {"value": "/long"}}]}, {"matches": [{"path": {"type": "Exact", "value": "/"}}]}])");
  put_route("a/newer", R"("rules": [{}])");
  put_route("a/wild", R"("hostnames": ["*.a.example"])");
  put_route("a/named", R"("hostnames": ["b.test"])");
  auto served = table();
  std::string order;
  for (auto& rule : served.frontends.at(30080).listeners.at(0).rules)
    order += rule.to.at(0).name.substr(std::string_view("HTTPRoute a/").size()) + ",";
  EXPECT_EQ(order, "named 0 0,wild 0 0,z 5 0,z 4 0,z 3 0,z 2 0,z 1 0,z 0 0,newer 0 0,");
}

TEST_F(gateway_serving, the_share_of_what_cannot_be_served_is_refused) {
  put_gateway(http);
  put_route("a/r", R"("rules": [{"backendRefs": [{"name": "web", "port": 80, "weight": 3}, {"name": "none", "port": 80},
    {"name": "web", "port": 80, "weight": 0}]}, {"filters": [{"type": "ExtensionRef"}], "backendRefs": [{"name": "web", "port": 80}]}])");
  auto served = table();
  std::string shares;
  for (auto& rule : served.frontends.at(30080).listeners.at(0).rules)
    for (auto& [name, weight] : rule.to)
      shares += std::to_string(weight) + ":" + std::to_string(served.backends.at(name).treats.refusal) + " ";
  EXPECT_EQ(shares, "3:0 1:500 1:500 ");
}

} // namespace
} // namespace troupe::policies::gateway
