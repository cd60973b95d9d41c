#include "net/certificates/jwt.hpp"
#include "policies/text/base64.hpp"
#include <boost/json.hpp>
#include <gtest/gtest.h>

namespace troupe::net::certificates {

TEST(published_keys, know_the_signatures_of_their_keys_and_no_others) {
  const std::vector signers{key::make_ec().value(), key::make_rsa().value()};
  const published_keys known(key_set(signers).document());
  for (auto& signer : signers) {
    const auto token = sign_token({{"sub", "a"}}, signer).value();
    auto parts = split_token(token).value();
    EXPECT_TRUE(known.have_signed(parts));
    EXPECT_FALSE(known.have_signed(parts, std::vector<std::string>{"PS256"}));
    for (auto* other : {"none", "HS256", "PS256", "RS512", "ES384", ""}) {
      parts.header["alg"] = other;
      EXPECT_FALSE(known.have_signed(parts)) << other;
    }
  }
  const auto foreign = sign_token({{"sub", "a"}}, key::make_ec().value()).value();
  auto parts = split_token(foreign).value();
  parts.header.erase("kid");
  EXPECT_FALSE(known.have_signed(parts));
}

TEST(published_keys, leave_out_what_is_no_public_key) {
  EXPECT_TRUE(
      published_keys(boost::json::parse(R"({"keys":[1,{"kty":"oct","k":"AA"},{"kty":"EC","crv":"P-256","x":"AA"}]})"))
          .empty());
}

} // namespace troupe::net::certificates
