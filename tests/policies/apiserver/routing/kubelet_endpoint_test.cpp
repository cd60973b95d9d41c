#include "policies/apiserver/routing/proxy_target.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::routing {
namespace {

std::optional<kubelet_endpoint> endpoint_at(std::string_view address, int port, std::string_view label = "other") {
  return kubelet_endpoint_of(*api::object::parse(fmt::format(
      R"({{"metadata":{{"name":"n","labels":{{"{}":"true"}}}},"status":{{"daemonEndpoints":{{"kubeletEndpoint":
      {{"Port":{}}}}},"addresses":[{{"type":"Hostname","address":"n"}},{{"type":"InternalIP","address":"{}"}}]}}}})",
      label, port, address)));
}

TEST(kubelet_endpoint, is_verified_unless_the_label_says_otherwise) {
  EXPECT_EQ(endpoint_at("10.0.0.5", 10250), (kubelet_endpoint{"n", "10.0.0.5", 10250, true}));
  EXPECT_EQ(endpoint_at("10.0.0.5", 10250, insecure_kubelet_label), (kubelet_endpoint{"n", "10.0.0.5", 10250, false}));
}

TEST(kubelet_endpoint, needs_a_port_and_an_address_of_another_host) {
  EXPECT_FALSE(endpoint_at("10.0.0.5", 0));
  EXPECT_FALSE(endpoint_at("10.0.0.5", 70000));
  for (const auto* address : {"127.0.0.1", "169.254.1.1", "0.0.0.0", "example.com"})
    EXPECT_FALSE(endpoint_at(address, 10250)) << address;
}

} // namespace
} // namespace troupe::policies::routing
