#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

texts of_service(std::string_view spec) {
  return said("Service", R"({"metadata": {}, "spec": )" + std::string(spec) + "}");
}

TEST(network_warnings, fields_of_a_service_that_its_type_ignores) {
  EXPECT_EQ(of_service(R"({"type": "ClusterIP", "clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7"],
                           "sessionAffinity": "None"})"),
            texts{});
  EXPECT_EQ(
      of_service(R"({"type": "ClusterIP", "clusterIP": "None", "clusterIPs": ["None"], "loadBalancerIP": "1.2.3.4",
                           "externalIPs": ["1.2.3.4"], "sessionAffinity": "ClientIP"})"),
      (texts{"spec.loadBalancerIP is ignored for headless services",
             "spec.externalIPs is ignored for headless services",
             "spec.SessionAffinity is ignored for headless services"}));
  EXPECT_EQ(of_service(R"({"type": "ExternalName", "externalName": "a.b", "externalIPs": ["1.2.3.4"]})"),
            texts{"spec.externalIPs is ignored when spec.type is \"ExternalName\""});
  EXPECT_EQ(of_service(R"({"type": "NodePort", "externalName": "a.b", "externalIPs": ["1.2.3.4"]})"),
            (texts{"spec.externalIPs is deprecated and may no longer be implemented in some clusters",
                   "spec.externalName is ignored when spec.type is not \"ExternalName\""}));
}

TEST(network_warnings, addresses_are_named_with_their_place) {
  auto says = [](const texts& all) { return all.size() == 1 ? all.front().substr(0, all.front().find(": ")) : ""; };
  EXPECT_EQ(says(of_service(R"({"type": "LoadBalancer", "loadBalancerSourceRanges": ["10.1.1.1/8"]})")),
            "spec.loadBalancerSourceRanges[0]");
  EXPECT_EQ(says(said("Endpoints", R"({"subsets": [{"notReadyAddresses": [{"ip": "::FF"}]}]})")),
            "subsets[0].notReadyAddresses[0].ip");
  EXPECT_EQ(says(said("EndpointSlice", R"({"endpoints": [{"addresses": ["::FF"]}]})")), "endpoints[0].addresses[0]");
  EXPECT_EQ(says(said("NetworkPolicy", R"({"spec": {"egress": [{"to": [{"ipBlock": {"cidr": "10.0.0.0/8",
                                          "except": ["10.1.1.1/16"]}}]}]}})")),
            "spec.egress[0].to[0].ipBlock.except[0]");
}

TEST(network_warnings, a_status_is_looked_at_when_it_is_written) {
  auto body =
      parsed(R"({"status": {"podIPs": [{"ip": "FD00::1"}], "loadBalancer": {"ingress": [{"ip": "FD00::1"}]}}})");
  auto of = [&](const char* kind) { return on_update({"", "v1", kind}, "status", body, {}); };
  EXPECT_EQ(of("Pod"),
            texts{R"(status.podIPs[0].ip: IPv6 address "FD00::1" should be in RFC 5952 canonical format ("fd00::1"))"});
  EXPECT_EQ(of("Service"),
            texts{R"(status.loadBalancer.ingress[0]: IPv6 address "FD00::1" should be in RFC 5952 canonical format )"
                  R"(("fd00::1"))"});
}

} // namespace
} // namespace troupe::policies::warnings
