#include "policies/proxy/wireguard/mesh.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::wireguard {
namespace {

const announcement sample_announcement{std::string(43, 'A') + "=", {2, 5}};

TEST(wireguard_announcement, only_valid_keys_are_decoded) {
  EXPECT_EQ(decode_announcement(encode(sample_announcement)), sample_announcement);
  for (const auto* input : {"", "[]", "{}", R"({"publicKey":"AAAA"})", R"({"publicKey":"remove"})"})
    EXPECT_FALSE(decode_announcement(input)) << input;
}

TEST(wireguard_announcement, the_node_record_decides_the_pod_cidr_and_the_membership) {
  auto body = api::json::parse(R"({"metadata":{"name":"a"},"spec":{"podCIDR":"10.244.0.0/16"},
    "status":{"addresses":[{"type":"ExternalIP","address":"192.0.2.9"}]}})");
  api::set_at(body.as_object(), {"metadata", "annotations", announcement_annotation},
              api::json::value(encode(sample_announcement)));
  api::object_table nodes;
  nodes.put(api::object::parse(api::json::serialize(body)));
  cluster::node_record record{.id = 7, .name = "a", .address = "10.0.0.1", .pod_cidr = "10.244.7.0/24"};
  const auto found = members_of({record}, nodes).at(7);
  EXPECT_EQ(network::to_text(found.pods), "10.244.7.0/24");
  EXPECT_EQ(services::to_text(found.external_address), "192.0.2.9");
  record.removed = true;
  EXPECT_TRUE(members_of({record}, nodes).empty());
}

} // namespace
} // namespace troupe::policies::wireguard
