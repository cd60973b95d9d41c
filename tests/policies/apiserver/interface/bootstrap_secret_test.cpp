#include "policies/apiserver/interface/bootstrap_secret.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::policies::authentication {
namespace {

/// Returns the user and groups of a token whose Secret differs from a valid one by `changes`, or "" if it is rejected.
std::string bootstrap_login(std::map<std::string, std::string> changes, std::string_view ns = "kube-system",
                            std::string_view type = "bootstrap.kubernetes.io/token") {
  changes.insert(
      {{"token-id", "abc123"}, {"token-secret", "0123456789abcdef"}, {"usage-bootstrap-authentication", "true"}});
  api::json::object data;
  for (const auto& [key, value] : changes)
    data[key] = text::encode_base64(value);
  const auto secret = api::object::make(api::json::object{
      {"metadata", {{"name", "bootstrap-token-abc123"}, {"namespace", ns}}}, {"type", type}, {"data", data}});
  const auto user = bootstrap_user_of({"abc123", "0123456789abcdef"}, *secret,
                                      api::parse_time("2026-01-01T00:00:00Z").value_or(api::time_point()));
  return user ? user->name + " " + text::join(user->groups, ",") : "";
}

TEST(bootstrap_secret, parses_only_the_exact_form) {
  const auto token = parse_bootstrap_token("abc123.0123456789abcdef").value_or(bootstrap_token());
  EXPECT_EQ(token.secret_name(), "bootstrap-token-abc123");
  EXPECT_EQ(token.secret, "0123456789abcdef");
  for (const auto* text : {"", "abc123.0123456789abcde", "ABC123.0123456789abcdef", "abc123:0123456789abcdef",
                           "abc12.30123456789abcdef", "abc123.0123456789abcde/"})
    EXPECT_FALSE(parse_bootstrap_token(text)) << text;
}

TEST(bootstrap_secret, names_the_user_and_its_groups) {
  EXPECT_EQ(bootstrap_login({{"expiration", "2026-01-01T00:00:01Z"}}),
            "system:bootstrap:abc123 system:bootstrappers,system:authenticated");
  EXPECT_EQ(bootstrap_login({{"auth-extra-groups", "system:bootstrappers:b,system:bootstrappers:a:x-1"}}),
            "system:bootstrap:abc123 system:bootstrappers,system:bootstrappers:a:x-1,system:bootstrappers:b,"
            "system:authenticated");
}

TEST(bootstrap_secret, rejects_a_secret_that_does_not_match) {
  for (const auto& [key, value] :
       std::multimap<std::string, std::string>{{"token-secret", "0123456789abcdeg"},
                                               {"token-secret", ""},
                                               {"token-id", "abc124"},
                                               {"usage-bootstrap-authentication", "false"},
                                               {"expiration", "2026-01-01T00:00:00Z"},
                                               {"expiration", "soon"},
                                               {"auth-extra-groups", "system:masters"},
                                               {"auth-extra-groups", "system:bootstrappers:"},
                                               {"auth-extra-groups", "system:bootstrappers:a,system:nodes"}})
    EXPECT_EQ(bootstrap_login({{key, value}}), "") << key << "=" << value;
  EXPECT_EQ(bootstrap_login({}, "default"), "");
  EXPECT_EQ(bootstrap_login({}, "kube-system", "Opaque"), "");
}

} // namespace
} // namespace troupe::policies::authentication
