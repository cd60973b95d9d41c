#include "policies/apiserver/authentication/issuer.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::authentication {

struct oidc_issuer : testing::Test {
  /// The user's name, or why there is none.
  static std::string name_by(const issuer& from, std::string_view changes) {
    auto claims =
        json::parse(R"({"iss":"https://a","aud":["x","troupe"],"exp":2000,"sub":"7","team":"red"})").as_object();
    const auto changed = json::parse(changes);
    for (auto& each : changed.as_object())
      claims[each.key()] = each.value();
    const auto who = from.user_of(claims, api::time_point(std::chrono::seconds(1000)));
    return who ? who->name + " " + who->groups.front() : who.error().message();
  }
};

TEST_F(oidc_issuer, takes_only_tokens_for_this_cluster_and_this_time) {
  const auto from = issuer_of({"https://a", "troupe", "sub", "", "team", "oidc:", {"team=red"}}, "").value();
  EXPECT_EQ(name_by(from, "{}"), "https://a#7 oidc:red");
  for (auto* wrong : {R"({"aud":"x"})", R"({"aud":null})", R"({"exp":999})", R"({"exp":null})", R"({"nbf":1100})",
                      R"({"iss":"https://b"})", R"({"team":"blue"})", R"({"sub":""})", R"({"sub":7})"})
    EXPECT_THAT(name_by(from, wrong), testing::StartsWith("oidc: ")) << wrong;
}

TEST_F(oidc_issuer, only_google_may_omit_the_scheme) {
  const auto google = issuer_of({"https://accounts.google.com", "troupe"}, "").value();
  EXPECT_EQ(name_by(google, R"({"iss":"accounts.google.com"})"), "https://accounts.google.com#7 system:authenticated");
  EXPECT_THAT(name_by(issuer_of({"https://a", "troupe"}, "").value(), R"({"iss":"a"})"), testing::StartsWith("oidc: "));
}

TEST_F(oidc_issuer, takes_an_address_as_it_is_unless_it_is_not_verified) {
  const auto from = issuer_of({"https://a", "troupe", "email"}, "").value();
  EXPECT_EQ(name_by(from, R"({"email":"j@a"})"), "j@a system:authenticated");
  EXPECT_EQ(name_by(from, R"({"email":"j@a","email_verified":false})"), "oidc: email not verified");
}

TEST_F(oidc_issuer, maps_and_checks_by_expressions) {
  const auto all = read_issuers(R"x(
apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
jwt:
- issuer: {url: "https://a", audiences: [troupe]}
  claimMappings: {username: {expression: claims.sub}, groups: {expression: "claims.team.split(',')"}}
  userValidationRules: [{expression: "!user.username.startsWith('system:')", message: reserved}]
)x")
                       .value();
  EXPECT_EQ(name_by(all.at(0), R"({"team":"a,b"})"), "7 a");
  EXPECT_THAT(name_by(all.at(0), R"({"sub":"system:admin"})"), testing::EndsWith("failed: reserved"));
}

} // namespace troupe::policies::authentication
