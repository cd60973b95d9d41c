#include "net/certificates/openssl.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::net::certificates {
namespace {

TEST(issuing, serial_numbers_are_positive_and_an_extension_is_what_openssl_knows) {
  const auto own = key::make_ec().value();
  const x509_ptr made(X509_new());
  const random_source highest = [](std::span<std::uint8_t> out) { std::ranges::fill(out, std::uint8_t{0xff}); };
  ASSERT_TRUE(prepare(made.get(), own, {std::chrono::system_clock::now()}, highest));
  EXPECT_EQ(ASN1_STRING_type(X509_get_serialNumber(made.get())), V_ASN1_INTEGER)
      << "V_ASN1_NEG_INTEGER is another type";
  EXPECT_TRUE(add_extension(made.get(), made.get(), NID_key_usage, "critical,digitalSignature"));
  EXPECT_FALSE(add_extension(made.get(), made.get(), NID_key_usage, "no such usage"));
}

} // namespace
} // namespace troupe::net::certificates
