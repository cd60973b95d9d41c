#include "policies/proxy/gateway/resolver.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::gateway {
namespace {

TEST(gateway_resources, wildcards_stand_for_one_or_more_labels) {
  EXPECT_EQ(common_hosts("*.example", "a.b.example"), "a.b.example");
  EXPECT_EQ(common_hosts("*.b.example", "*.example"), "*.b.example");
  EXPECT_EQ(common_hosts("", "*.example"), "*.example");
  EXPECT_FALSE(common_hosts("*.example", "example"));
  EXPECT_FALSE(common_hosts("*.example", "anexample"));
}

TEST(gateway_resources, only_what_is_installed_is_followed) {
  EXPECT_TRUE(followed_types([](auto& type) { return type.group != group; }).empty());
  auto some = followed_types([](auto& type) { return !type.resource.ends_with("routes"); });
  EXPECT_EQ(some.size(), 7u);
}

} // namespace
} // namespace troupe::policies::gateway
