#include "policies/api/services/serving_hosts.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

TEST(serving_hosts, the_node_on_a_machine_is_not_a_simulated_one) {
  const std::string status = R"("status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]}})";
  api::object_table nodes;
  nodes.put(api::object::parse(R"({"metadata": {"name": "a", "labels": {"troupe.dev/hollow": "true"}}, )" + status));
  EXPECT_FALSE(node_on_machine(nodes, "192.0.2.1"));
  EXPECT_FALSE(node_on_machine(nodes, ""));
  nodes.put(api::object::parse(R"({"metadata": {"name": "b"}, )" + status));
  EXPECT_EQ(node_on_machine(nodes, "192.0.2.1"), nodes.find({"", "b"}));
  EXPECT_FALSE(node_on_machine(nodes, "192.0.2.2"));
}

TEST(serving_hosts, services_cannot_capture_the_ports_of_dns_and_of_a_separate_ingress_process) {
  const auto node = api::object::parse(
      R"({"metadata": {"name": "a", "annotations": {"troupe.dev/machine-ingress-ports": "80,443"}}})");
  EXPECT_EQ(ingress_ports_of(*node), (std::set<std::uint16_t>{80, 443}));
  for (const bool tcp : {false, true})
    EXPECT_FALSE(fixed_port_use(tcp, cluster_dns_port).empty());
}

} // namespace
} // namespace troupe::policies::services
