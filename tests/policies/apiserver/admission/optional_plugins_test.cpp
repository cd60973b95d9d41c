#include "policies/apiserver/admission/optional_plugins.hpp"
#include "tests/policies/apiserver/admission/world.hpp"
#include "tests/support/message_or_empty.hpp"

namespace troupe::policies::admission {

TEST(optional_plugins, deny_service_external_ips_denies_only_new_addresses) {
  const std::vector<std::string> enabled{"DenyServiceExternalIPs"};
  world w;
  w.about("", "services", "Service");
  w.set(R"({"metadata":{"name":"s"},"spec":{}})");
  EXPECT_TRUE(check_optional(enabled, w.req));
  w.set(R"({"metadata":{"name":"s"},"spec":{"externalIPs":["192.0.2.1"]}})");
  EXPECT_TRUE(check_optional({}, w.req));
  EXPECT_FALSE(check_optional(enabled, w.req));
  w.set_old(R"({"spec":{"externalIPs":["192.0.2.2","192.0.2.1"]}})");
  EXPECT_TRUE(check_optional(enabled, w.req));
  w.set_old(R"({"spec":{"externalIPs":["192.0.2.2"]}})");
  EXPECT_FALSE(check_optional(enabled, w.req));
}

TEST(optional_plugins, only_implemented_plugins_can_be_enabled) {
  for (auto* name : {"DenyServiceExternalIPs", "NodeRestriction", "CertificateApproval", "ResourceQuota"})
    EXPECT_EQ(message_or_empty(check_enabled_plugin(name)), "") << name;
  for (auto* name : {"AlwaysPullImages", "Node", "and"})
    EXPECT_NE(message_or_empty(check_enabled_plugin(name)), "") << name;
}

TEST(optional_plugins, only_separate_steps_of_the_chain_can_be_disabled) {
  EXPECT_EQ(message_or_empty(check_disabled_plugin("ServiceAccount")), "");
  for (auto* name : {"ResourceQuota", "DefaultStorageClass", "Service"})
    EXPECT_NE(message_or_empty(check_disabled_plugin(name)), "") << name;
}

} // namespace troupe::policies::admission
