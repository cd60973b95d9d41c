#include "actors/apiserver/auth/service_tokens.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::apiserver {
namespace {

struct token_verifier_test : testing::Test {
  const net::certificates::key signer = net::certificates::key::make_ec().value();
  const net::certificates::key other = net::certificates::key::make_ec().value();
  token_verifier verifier{{signer}};

  static std::string sign(const std::string& subject, const net::certificates::key& with) {
    return net::certificates::sign_token({{"sub", subject}}, with).value();
  }
};

TEST_F(token_verifier_test, caches_only_the_exact_token) {
  const auto token = sign("a", signer), foreign = sign("a", other);
  const auto claims = verifier.verify(token);
  ASSERT_TRUE(claims);
  EXPECT_EQ(verifier.verify(token), claims);
  EXPECT_FALSE(verifier.verify(foreign));
  EXPECT_FALSE(verifier.verify(token.substr(0, token.rfind('.')) + foreign.substr(foreign.rfind('.'))));
}

TEST_F(token_verifier_test, limits_the_cache_in_bytes) {
  const auto token = sign("a", signer);
  const std::weak_ptr claims = verifier.verify(token);
  EXPECT_FALSE(claims.expired());
  for (std::size_t bytes = 0; bytes < token_verifier::token_bytes_max; bytes += 8000)
    ASSERT_TRUE(verifier.verify(sign(std::to_string(bytes).append(8000, 'x'), signer)));
  EXPECT_TRUE(claims.expired());
  EXPECT_TRUE(verifier.verify(token));
}

TEST_F(token_verifier_test, a_cached_token_still_needs_its_lifetime_audience_and_key) {
  service_tokens tokens("issuer", signer, {}, net::certificates::system_random());
  const auto account = api::object::parse(R"({"metadata":{"namespace":"a","name":"b","uid":"1"}})");
  const api::time_point now(std::chrono::hours(500'000));
  const auto token = tokens.issue(*account, {"issuer"}, 600, nullptr, {}, now).token;
  EXPECT_TRUE(tokens.verify(token, {}, now));
  EXPECT_FALSE(tokens.verify(token, {}, now + std::chrono::hours(1)));
  EXPECT_FALSE(tokens.verify(token, {"vault"}, now));
  tokens.reload(other, {signer});
  EXPECT_TRUE(tokens.verify(token, {}, now));
  tokens.reload(other, {});
  EXPECT_FALSE(tokens.verify(token, {}, now));
}

} // namespace
} // namespace troupe::actors::apiserver
