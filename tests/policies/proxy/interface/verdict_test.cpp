#include "policies/proxy/interface/verdict.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::network_policy {
namespace {

api::json::object labeled_pod(std::string_view app, std::string_view spec = "{}") {
  return api::json::parse(
             fmt::format(R"({{"metadata": {{"name": "{0}", "namespace": "shop", "labels": {{"app": "{0}"}}}},
    "spec": {1}, "status": {{"podIPs": [{{"ip": "10.0.0.1"}}, {{"ip": "fd00::1"}}]}}}})",
                         app, spec))
      .as_object();
}

std::vector<api::json::object> ingress_policy(std::string_view rules) {
  return {
      api::json::parse(
          fmt::format(R"({{"metadata": {{"name": "p", "namespace": "shop"}}, "spec": {{"ingress": [{}]}}}})", rules))
          .as_object()};
}

TEST(verdict, a_rule_must_match_the_peer_and_the_port) {
  const auto client = labeled_pod("web"), server = labeled_pod("db");
  const std::vector neighbors{client, server};
  const connection attempt{{client, {}}, {server, protocol::tcp, 80}, {}};
  for (const auto& [rules, allows_client, allows_any] :
       {std::tuple{"", false, false}, std::tuple{"{}", true, true},
        std::tuple{R"({"ports": [{"port": 70, "endPort": 90}]})", true, true},
        std::tuple{R"({"ports": [{"port": 80, "protocol": "UDP"}]})", false, false},
        std::tuple{R"({"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]})", true, true},
        std::tuple{R"({"from": [{"podSelector": {"matchLabels": {"app": "typo"}}}]})", false, false},
        std::tuple{R"({"from": [{"ipBlock": {"cidr": "fd00::/64"}}]})", true, true},
        std::tuple{R"({"from": [{"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.0.0.0/24"]}}]})", false, true}}) {
    EXPECT_EQ(policies_denying(attempt, inbound, ingress_policy(rules)).empty(), allows_client) << rules;
    EXPECT_EQ(policies_denying_all(attempt.to, ingress_policy(rules), neighbors).empty(), allows_any) << rules;
    EXPECT_TRUE(policies_denying(attempt, outbound, ingress_policy(rules)).empty());
  }
}

TEST(verdict, a_pod_and_its_own_node_always_reach_it) {
  const auto server = labeled_pod("db", R"({"nodeName": "a"})");
  const auto is_allowed = [&](const api::json::object& client) {
    return policies_denying({{client, {}}, {server, protocol::tcp, 80}, {}}, inbound, ingress_policy("")).empty();
  };
  EXPECT_TRUE(is_allowed(server));
  EXPECT_TRUE(is_allowed(labeled_pod("agent", R"({"nodeName": "a", "hostNetwork": true})")));
  EXPECT_FALSE(is_allowed(labeled_pod("agent", R"({"nodeName": "b", "hostNetwork": true})")));
}

} // namespace
} // namespace troupe::policies::network_policy
