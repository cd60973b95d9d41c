#include "policies/apiserver/authentication/issuer.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::authentication {

namespace {

using testing::HasSubstr;
const std::string good = "claimMappings: {username: {claim: sub, prefix: ''}}";

std::string complaint(const std::string& members, const std::string& from = "url: 'https://a', audiences: [b]") {
  const auto read = read_issuers("{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration, jwt: [{"
                                 "issuer: {" +
                                 from + "}, " + members + "}]}");
  return read ? "" : read.error().message();
}

} // namespace

TEST(issuer_configuration, wants_an_address_to_be_verified) {
  const std::string by_address = "claimMappings: {username: {expression: claims.email}}";
  EXPECT_THAT(complaint(by_address), HasSubstr("claims.email_verified must be used"));
  EXPECT_EQ(complaint(by_address + ", claimValidationRules: [{expression: 'claims.?email_verified.orValue(true)'}]"),
            "");
  EXPECT_EQ(complaint("claimMappings: {username: {expression: claims.profile.email}}"), "");
}

TEST(issuer_configuration, keeps_the_keys_of_the_cluster_from_providers) {
  auto with_key = [](const std::string& key) {
    return complaint(
        "claimMappings: {username: {expression: claims.sub}, extra: [{valueExpression: claims.x, key: " + key + "}]}");
  };
  EXPECT_EQ(with_key("notk8s.io/team"), "");
  EXPECT_THAT(with_key("authentication.kubernetes.io/node-name"), HasSubstr("reserved"));
  EXPECT_THAT(with_key("k8s.io/a"), HasSubstr("reserved"));
  EXPECT_THAT(with_key("team"), HasSubstr("domain-prefixed"));
  EXPECT_THAT(with_key("a.io/Team"), HasSubstr("lowercase"));
}

TEST(issuer_configuration, refuses_rules_that_cannot_mean_what_they_say) {
  EXPECT_THAT(complaint(good + ", userValidationRules: [{expression: \"user.name != ''\"}]"),
              HasSubstr("undefined field 'name'"));
  EXPECT_THAT(complaint(good + ", claimValidationRules: [{expression: 1 + 1}]"), HasSubstr("must evaluate to bool"));
  EXPECT_THAT(complaint(good + ", claimValidationRules: [{expression: claims.a, requiredValue: b}]"),
              HasSubstr("requiredValue"));
  EXPECT_THAT(complaint(good, "url: 'https://a', audiences: [b, c]"), HasSubstr("MatchAny"));
  EXPECT_EQ(complaint(good, "url: 'https://a/@x', audiences: [b, c], audienceMatchPolicy: MatchAny"), "");
  EXPECT_THAT(complaint(good, "url: 'https://u@a', audiences: [b]"), HasSubstr("username"));
}

TEST(issuer_configuration, names_the_field_that_is_wrong) {
  EXPECT_EQ(complaint(good), "");
  EXPECT_THAT(complaint(good + ", claimValidationRule: []"), HasSubstr("jwt[0].claimValidationRule: unknown field"));
  EXPECT_THAT(complaint(good + ", userValidationRules: [{}]"), HasSubstr("an expression is required"));
  EXPECT_THAT(complaint("claimMappings: {username: {claim: sub}}"), HasSubstr("username.prefix: is required"));
  EXPECT_THAT(complaint("claimMappings: {username: {expression: '1 +'}}"), HasSubstr("compilation failed"));
  EXPECT_THAT(complaint("claimMappings: {username: {expression: 1}}"), HasSubstr("must be of type string"));
  EXPECT_THAT(issuer_of({"http://a", "b"}, "").error().message(), HasSubstr("https://"));
}

} // namespace troupe::policies::authentication
