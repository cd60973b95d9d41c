#include "policies/authentication/issuer.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::authentication {

TEST(issuer_configuration, names_the_field_that_is_wrong) {
  auto complaint = [](const std::string& members) {
    const auto read = read_issuers("{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration, jwt: [{"
                                   "issuer: {url: 'https://a', audiences: [b]}, " +
                                   members + "}]}");
    return read ? "" : read.error();
  };
  using testing::HasSubstr;
  const std::string good = "claimMappings: {username: {claim: sub, prefix: ''}}";
  EXPECT_EQ(complaint(good), "");
  EXPECT_THAT(complaint(good + ", claimValidationRule: []"),
              HasSubstr("jwt[0].claimValidationRule: there is no such field"));
  EXPECT_THAT(complaint(good + ", userValidationRules: [{}]"), HasSubstr("an expression is required"));
  EXPECT_THAT(complaint("claimMappings: {username: {claim: sub}}"), HasSubstr("username.prefix: is required"));
  EXPECT_THAT(complaint("claimMappings: {username: {expression: '1 +'}}"), HasSubstr("compilation failed"));
  EXPECT_THAT(complaint("claimMappings: {username: {expression: 1}}"), HasSubstr("must be of the type string"));
  EXPECT_THAT(issuer_of({"http://a", "b"}, "").error(), HasSubstr("https://"));
}

} // namespace troupe::policies::authentication
