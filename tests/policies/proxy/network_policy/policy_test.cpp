#include "objects.hpp"
#include "policies/proxy/network_policy/policy.hpp"

namespace troupe::policies::network_policy {
namespace {

using ranges = std::vector<range>;

std::vector<policy_rule> inbound_rules(const policy& read) {
  return read.rules[inbound].value_or(std::vector<policy_rule>());
}

policy_rule first_rule(const std::string& entry) {
  return inbound_rules(read_policy(*policy_object(R"({"ingress": [)" + entry + "]}"))).at(0);
}

TEST(policy, isolates_in_the_directions_of_its_types) {
  auto only_out = read_policy(*policy_object(R"({"policyTypes": ["Egress"], "ingress": [{}]})"));
  EXPECT_FALSE(only_out.rules[inbound]);
  const auto& outbound_rules = only_out.rules[outbound];
  EXPECT_TRUE(outbound_rules && outbound_rules->empty());
  auto plain = read_policy(*policy_object("{}"));
  EXPECT_TRUE(plain.rules[inbound] && !plain.rules[outbound] && plain.pods.selects_everything());
}

TEST(policy, blocks_lose_their_exceptions_and_are_joined) {
  auto read = first_rule(R"({"from": [
    {"ipBlock": {"cidr": "0.0.0.0/0", "except": ["0.0.0.0/8", "10.0.0.0/8", "10.1.0.0/16", "128.0.0.0/1"]}},
    {"ipBlock": {"cidr": "010.0.0.9/24"}}, {"ipBlock": {"cidr": "255.255.255.255/32"}}]})");
  EXPECT_EQ(read.addresses, (std::vector<address_range>{{ip("1.0.0.0"), ip("10.0.0.255")},
                                                        {ip("11.0.0.0"), ip("127.255.255.255")},
                                                        {ip("255.255.255.255"), ip("255.255.255.255")}}));
}

TEST(policy, a_peer_that_no_pod_can_be_does_not_open_the_rule) {
  for (std::string peer : {R"({"ipBlock": {"cidr": "x"}})", R"({"ipBlock": {"cidr": "10.0.0.0/8", "except": ["x"]}})",
                           R"({"podSelector": {"matchExpressions": [{"key": "a", "operator": "Near"}]}})", "{}"}) {
    auto read = first_rule(R"({"from": [)" + peer + "]}");
    EXPECT_TRUE(!read.any_peer && read.addresses.empty() && read.pods.empty()) << peer;
  }
}

TEST(policy, ports_are_ranges_by_protocol) {
  auto read = first_rule(R"({"ports": [{"port": 80}, {"port": 81, "endPort": 90}, {"port": 85}, {"protocol": "UDP"},
    {"protocol": "SCTP", "port": 9}, {"port": "http"}]})");
  EXPECT_EQ(read.ports[protocol::tcp], (ranges{{80, 90}}));
  EXPECT_EQ(read.ports[protocol::udp], (ranges{{0, 65535}}));
  EXPECT_EQ(read.ports[protocol::sctp], (ranges{{9, 9}}));
  EXPECT_EQ(read.named_ports.at(0).name, "http");
  EXPECT_TRUE(read.any_peer && !read.any_port);
}

TEST(policy, a_stored_rule_above_the_limit_allows_nothing) {
  std::string peers = R"({"podSelector": {}})", ports = R"({"port": "web"})";
  for (int i = 0; i < 100; ++i) {
    peers += R"(, {"podSelector": {}})";
    ports += R"(, {"port": "web"})";
  }
  auto found = read_policy(*policy_object(R"({"ingress": [{"from": [)" + peers + R"(], "ports": [)" + ports +
                                          R"(]}, {"ports": [{"port": 80}]}]})"));
  EXPECT_EQ(found.skipped_rules, 1u);
  ASSERT_EQ(inbound_rules(found).size(), 1u);
  EXPECT_TRUE(inbound_rules(found).at(0).any_peer);
}

} // namespace
} // namespace troupe::policies::network_policy
