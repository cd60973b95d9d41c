#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

texts of_ports(std::string_view first, std::string_view second) {
  return said_of_pod(R"({"containers": [{"name": "a", "ports": [)" + std::string(first) +
                     R"(]}, {"name": "b", "ports": [)" + std::string(second) + "]}]}");
}

TEST(port_warnings, the_same_port_in_two_containers) {
  EXPECT_EQ(of_ports(R"({"containerPort": 80, "protocol": "TCP"})", R"({"containerPort": 80, "protocol": "TCP"})"),
            texts{"spec.containers[1].ports[0]: duplicate port definition with spec.containers[0].ports[0]"});
  EXPECT_EQ(of_ports(R"({"containerPort": 80, "protocol": "TCP"})",
                     R"({"containerPort": 80, "hostPort": 81, "protocol": "TCP"})"),
            texts{"spec.containers[1].ports[0]: overlapping port definition with spec.containers[0].ports[0]"});
  EXPECT_EQ(
      of_ports(R"({"containerPort": 80, "hostPort": 81, "protocol": "TCP"})",
               R"({"containerPort": 80, "hostPort": 81, "hostIP": "1.2.3.4", "protocol": "TCP"})"),
      texts{"spec.containers[1].ports[0]: dangerously ambiguous port definition with spec.containers[0].ports[0]"});
  EXPECT_EQ(of_ports(R"({"containerPort": 80, "protocol": "TCP"})", R"({"containerPort": 80, "protocol": "UDP"})"),
            texts{});
}

TEST(port_warnings, names_and_addresses) {
  EXPECT_EQ(
      of_ports(R"({"name": "http", "containerPort": 80, "protocol": "TCP"})",
               R"({"name": "http", "containerPort": 81, "hostIP": "127.0.0.1", "protocol": "TCP"})"),
      (texts{"spec.containers[1].ports[0]: hostIP set without hostPort: {Name:http HostPort:0 ContainerPort:81 "
             "Protocol:TCP HostIP:127.0.0.1}",
             "spec.containers[1].ports[0]: duplicate port name \"http\" with spec.containers[0].ports[0], services "
             "and probes that select ports by name will use spec.containers[0].ports[0]"}));
}

} // namespace
} // namespace troupe::policies::warnings
