#include "net/certificates/certificate.hpp"
#include <gtest/gtest.h>

namespace troupe::net::certificates {
namespace {

std::string key_pair_error(std::string_view certificate_pem, std::string_view key_pem) {
  const auto usable = check_key_pair(certificate_pem, key_pem);
  return usable ? std::string() : usable.error().message();
}

credential made(const std::string& name) {
  return make_authority(name, {std::chrono::system_clock::now()}, system_random()).value();
}

TEST(key_pair, a_certificate_and_its_key_are_fine) {
  auto one = made("one");
  EXPECT_TRUE(check_key_pair(one.certificate_pem, one.key.private_pem()));
}

TEST(key_pair, complaints_are_those_of_go) {
  auto one = made("one"), two = made("two");
  auto certificate = one.certificate_pem, key = one.key.private_pem();
  EXPECT_EQ(key_pair_error(certificate, two.key.private_pem()), "tls: private key does not match public key");
  EXPECT_EQ(key_pair_error(certificate, key::make_rsa().value().private_pem()),
            "tls: private key type does not match public key type");
  EXPECT_EQ(key_pair_error("x", "x"), "tls: failed to find any PEM data in certificate input");
  EXPECT_EQ(key_pair_error(certificate, ""), "tls: failed to find any PEM data in key input");
  EXPECT_EQ(
      key_pair_error(key, certificate),
      "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have "
      "been switched");
  EXPECT_EQ(key_pair_error(certificate, certificate),
            "tls: found a certificate rather than a key in the PEM for the private key");
}

} // namespace
} // namespace troupe::net::certificates
