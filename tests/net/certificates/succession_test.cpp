#include "net/certificates/certificate.hpp"
#include <gtest/gtest.h>

namespace troupe::net::certificates {
namespace {

TEST(succession, only_a_chain_of_cas_leads_to_a_successor) {
  const validity when{std::chrono::system_clock::now()};
  const auto random = system_random();
  const auto new_ca = [&] { return make_authority("ca", when, random).value(); };
  const auto link = [&](const credential& from, const credential& to) {
    return cross_sign(from, to, when, random).value();
  };
  const auto first = new_ca(), second = new_ca(), third = new_ca(), other = new_ca();
  const std::vector<std::string> trusted{first.certificate_pem},
      chain{link(second, third), "damaged", link(first, second)};
  EXPECT_TRUE(is_successor(first.certificate_pem, trusted, {}));
  EXPECT_TRUE(is_successor(third.certificate_pem, trusted, chain));
  EXPECT_FALSE(is_successor(third.certificate_pem, trusted, {chain.front()}));
  EXPECT_FALSE(is_successor(other.certificate_pem, trusted, chain));
  EXPECT_FALSE(is_successor(first.certificate_pem, {third.certificate_pem}, chain));
  EXPECT_FALSE(is_successor("damaged", trusted, chain));
  const auto leaf = issue(first, {.common_name = "worker", .client = true}, when, random).value();
  const auto forged = make_authority("worker", leaf.key, when, random).value();
  EXPECT_FALSE(is_successor(other.certificate_pem, trusted, {link(forged, other), leaf.certificate_pem}));
}

} // namespace
} // namespace troupe::net::certificates
