#include "policies/runtime/interface/credential_provider.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(credential_provider, programs_are_asked_about_their_images) {
  auto all = parse_credential_providers(api::json::parse(R"({"providers":[{"name":"ecr","matchImages":
      ["*.dkr.ecr.*.amazonaws.com","reg.test/team"],"defaultCacheDuration":"12h","args":["get"],
      "apiVersion":"credentialprovider.kubelet.k8s.io/v1","env":[{"name":"A","value":"b"}]}]})")
                                            .as_object());
  ASSERT_TRUE(all) << all.error();
  auto& p = all->at(0);
  EXPECT_TRUE(knows_image(p, "1.dkr.ecr.eu.amazonaws.com/app"));
  EXPECT_TRUE(knows_image(p, "reg.test/team/app"));
  EXPECT_FALSE(knows_image(p, "reg.test/other"));
  EXPECT_EQ(
      provider_request(p, "reg.test/team/app"),
      R"({"kind":"CredentialProviderRequest","apiVersion":"credentialprovider.kubelet.k8s.io/v1","image":"reg.test/team/app"})");
  auto answer = parse_provider_answer(p, "reg.test/team/app", R"({"kind":"CredentialProviderResponse","cacheKeyType":
      "Registry","auth":{"reg.test":{"username":"u","password":"p"}}})");
  ASSERT_TRUE(answer) << answer.error();
  EXPECT_EQ(answer->valid_for, "reg.test");
  EXPECT_EQ(answer->cache_seconds, 12 * 3600);
  EXPECT_EQ(answer->logins.at(0).password, "p");
}

TEST(credential_provider, mistakes_are_told) {
  auto why = [](const char* text) { return parse_credential_providers(api::json::parse(text).as_object()).error(); };
  EXPECT_EQ(why("{}"), "at least 1 item in plugins is required");
  EXPECT_EQ(why(R"({"providers":[{"name":"../x"}]})"), "provider name \"../x\" is not a valid executable name");
  EXPECT_EQ(why(R"({"providers":[{"name":"x"}]})"), "provider x has no matchImages");
  for (auto* text : {"", "{}", R"({"kind":"CredentialProviderResponse"})"})
    EXPECT_FALSE(parse_provider_answer({.name = "x"}, "a", text)) << text;
}

} // namespace
} // namespace troupe::policies::oci
