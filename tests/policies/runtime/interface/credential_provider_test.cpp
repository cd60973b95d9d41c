#include "policies/runtime/interface/registry_login.hpp"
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
  auto why = [](const char* text) {
    return parse_credential_providers(api::json::parse(text).as_object()).error().message();
  };
  EXPECT_EQ(why("{}"), "at least 1 item in plugins is required");
  EXPECT_EQ(why(R"({"providers":[{"name":"../x"}]})"), "provider name \"../x\" is not a valid executable name");
  EXPECT_EQ(why(R"({"providers":[{"name":"x"}]})"), "provider x has no matchImages");
  for (auto* text : {"", "{}", R"({"kind":"CredentialProviderResponse"})"})
    EXPECT_FALSE(parse_provider_answer({.name = "x"}, "a", text)) << text;
}

auto parse_token_provider(std::string_view overrides, std::string_view version = "v1") {
  auto provider = api::parse_or_empty(R"({"name":"x","matchImages":["a"],"tokenAttributes":{
      "serviceAccountTokenAudience":"a","cacheType":"ServiceAccount","requireServiceAccount":true,
      "requiredServiceAccountAnnotationKeys":["role"],"optionalServiceAccountAnnotationKeys":["zone","Team.io/id"]}})");
  provider["apiVersion"] = std::string("credentialprovider.kubelet.k8s.io/").append(version);
  for (const auto& each : api::parse_or_empty(overrides))
    provider["tokenAttributes"].as_object()[each.key()] = each.value();
  api::json::object config;
  config["providers"].emplace_array().push_back(provider);
  return parse_credential_providers(config);
}

pull_account account_with_token() {
  pull_account out{"red", "app", "uid-1"};
  out.tokens["x"].token = "jwt";
  return out;
}

TEST(credential_provider, invalid_token_attributes_are_rejected) {
  EXPECT_TRUE(parse_token_provider("{}"));
  EXPECT_FALSE(parse_token_provider("{}", "v1beta1"));
  for (const auto* invalid :
       {R"({"serviceAccountTokenAudience":""})", R"({"cacheType":null})", R"({"cacheType":"Pod"})", R"({"typo":[]})",
        R"({"requireServiceAccount":null})", R"({"requireServiceAccount":false})",
        R"({"optionalServiceAccountAnnotationKeys":["role"]})", R"({"optionalServiceAccountAnnotationKeys":["a b"]})",
        R"({"requiredServiceAccountAnnotationKeys":"role"})", R"({"requiredServiceAccountAnnotationKeys":[1]})"})
    EXPECT_FALSE(parse_token_provider(invalid)) << invalid;
}

TEST(credential_provider, a_request_has_the_token_and_only_the_listed_annotations) {
  const auto p = parse_token_provider("{}").value().at(0);
  EXPECT_EQ(provider_annotations(p.token.value(), {}).error().message(), "role");
  const auto account = api::parse_or_empty(R"({"metadata":{"annotations":{"role":"","zone":"z","other":"o"}}})");
  const provider_token sent{"jwt", provider_annotations(p.token.value(), account).value()};
  EXPECT_TRUE(provider_request(p, "a", &sent)
                  .ends_with(R"("serviceAccountToken":"jwt","serviceAccountAnnotations":{"role":"","zone":"z"}})"));
}

TEST(credential_provider, a_pod_without_its_token_does_not_fall_back_to_the_node) {
  auto p = parse_token_provider("{}").value().at(0);
  const auto account = account_with_token();
  EXPECT_TRUE(serves_account(p, account));
  EXPECT_FALSE(serves_account(p, {}));
  p.token.value().requires_account = false;
  EXPECT_TRUE(serves_account(p, {}));
  EXPECT_FALSE(serves_account(p, {"red", "app", "uid-1"}));
  p.token.reset();
  EXPECT_TRUE(serves_account(p, {"red", "app", "uid-1"}));
  EXPECT_EQ(token_for(p, account), nullptr);
  EXPECT_EQ(cache_owner(p, account), "");
}

TEST(credential_provider, the_cache_type_decides_which_pods_share_a_response) {
  for (const bool by_token : {false, true}) {
    const auto p = parse_token_provider(by_token ? R"({"cacheType":"Token"})" : "{}").value().at(0);
    const auto account = account_with_token();
    auto other_pod = account, recreated = account, annotated = account;
    other_pod.tokens["x"].token = "other";
    recreated.uid = "uid-2";
    annotated.tokens["x"].annotations["role"] = "admin";
    EXPECT_EQ(cache_owner(p, account) != cache_owner(p, other_pod), by_token);
    for (const auto& other : {recreated, annotated, pull_account()})
      EXPECT_NE(cache_owner(p, account), cache_owner(p, other));
    const auto* echo =
        R"({"kind":"CredentialProviderResponse","cacheKeyType":"Global","auth":{"a":{"password":"jwt"}}})";
    EXPECT_EQ(parse_provider_answer(p, "a", echo, token_for(p, account)).has_value(), by_token);
  }
}

} // namespace
} // namespace troupe::policies::oci
