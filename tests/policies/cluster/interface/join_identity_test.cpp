#include "policies/cluster/interface/join_identity.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

cluster_identity sample() {
  return {{"id", "10.244.0.0/16", "10.96.0.0/16", "10.96.0.10", "cluster.local"}, "0.1.0", "CA", "CAKEY", "SAKEY"};
}

TEST(identity, is_read_as_it_was_written_with_keys_and_without) {
  auto c = sample();
  EXPECT_EQ(decode_cluster_identity(encode(c)), c);
  c.authority_key = c.service_account_key = "";
  auto text = encode(c);
  EXPECT_EQ(decode_cluster_identity(text), c);
  EXPECT_EQ(text.find("Key"), std::string::npos);
}

TEST(identity, what_is_not_whole_is_refused_with_the_reason) {
  struct {
    const char* name;
    void (*change)(cluster_identity&);
  } cases[] = {
    {"no id", [](cluster_identity& c) { c.settings.id = ""; }},
    {"no range for pods", [](cluster_identity& c) { c.settings.cluster_cidr = ""; }},
    {"no range for services", [](cluster_identity& c) { c.settings.service_cidr = ""; }},
    {"no CA", [](cluster_identity& c) { c.authority = ""; }},
    {"one key of two", [](cluster_identity& c) { c.service_account_key = ""; }},
  };
  for (auto& each : cases) {
    auto c = sample();
    each.change(c);
    auto read = decode_cluster_identity(encode(c));
    ASSERT_FALSE(read.has_value()) << each.name;
    EXPECT_EQ(read.error().message(), "its cluster description is incomplete") << each.name;
  }
  EXPECT_FALSE(decode_cluster_identity("[]").has_value());
  EXPECT_NE(decode_cluster_identity(R"({"format":3})").error().message().find("in format 3"), std::string::npos);
}

} // namespace
} // namespace troupe::policies::joining
