#include "policies/api/services/balanced_service.hpp"
#include "tests/policies/proxy/services/objects.hpp"

namespace troupe::policies::services {
namespace {

TEST(balanced_service_test, the_field_goes_before_the_annotation) {
  auto with = [](const std::string& spec) {
    return source_ranges(*object_of(R"({"metadata":{"annotations":{
      "service.beta.kubernetes.io/load-balancer-source-ranges":"10.1.0.0/16, 10.3.0.0/16"}},"spec":)" +
                                    spec + "}"));
  };
  EXPECT_EQ(with("{}").value().size(), 2u);
  EXPECT_EQ(with(R"({"loadBalancerSourceRanges":["10.2.0.0/16"]})"), std::vector{parse_span("10.2.0.0/16").value()});
  EXPECT_FALSE(source_ranges(*service_of(R"({"loadBalancerSourceRanges":[]})")));
}

TEST(balanced_service_test, a_health_check_counts_the_ready_endpoints_of_the_node_once) {
  auto service = service_of(R"({"healthCheckNodePort":30100})");
  auto slice = slice_of(R"([{"addresses":["10.1.0.1"],"nodeName":"n1"},
    {"addresses":["10.1.1.1"],"nodeName":"n2","conditions":{"ready":false,"serving":true,"terminating":true}}])");
  auto here = health_check_of(*service, {slice, slice}, "n1");
  EXPECT_EQ(std::tuple(here.value().port, here.value().status), std::tuple(30100, 200));
  EXPECT_EQ(here.value().body,
            R"({"service":{"namespace":"shop","name":"web"},"localEndpoints":1,"serviceProxyHealthy":true})");
  EXPECT_EQ(health_check_of(*service, {slice}, "n2").value().status, 503);
  EXPECT_FALSE(health_check_of(*service_of("{}"), {slice}, "n1"));
}

TEST(balanced_service_test, an_entry_serves_the_ports_that_it_lists_without_an_error) {
  auto entry =
      api::json::parse(R"({"ports":[{"port":80,"protocol":"TCP"},{"port":81,"protocol":"TCP","error":"No"}]})");
  EXPECT_TRUE(served_ports(entry).contains("TCP", 80));
  EXPECT_FALSE(served_ports(entry).contains("UDP", 80));
  EXPECT_FALSE(served_ports(entry).contains("TCP", 81));
  EXPECT_TRUE(served_ports(api::json::object{}).contains("TCP", 81));
}

} // namespace
} // namespace troupe::policies::services
