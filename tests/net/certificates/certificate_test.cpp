#include "net/certificates/certificate.hpp"
#include <ctime>
#include <gtest/gtest.h>

namespace troupe::net::certificates {
namespace {

using namespace std::chrono_literals;

const time_point now = std::chrono::system_clock::from_time_t(1'800'000'000);
const validity year{now};

struct world {
  random_source random = system_random();
  credential ca = make_authority("troupe-ca", year, random).value();
};

TEST(certificate, says_what_was_asked_for) {
  world w;
  const auto made = issue(w.ca, {.common_name = "kube-apiserver", .organizations = {"b", "a"},
                                 .dns_names = {"kubernetes", "kubernetes.default.svc"},
                                 .ip_addresses = {"10.96.0.1", "::1"}, .server = true}, year, w.random);
  ASSERT_TRUE(made.has_value()) << made.error().message();
  const auto facts = inspect(made->certificate_pem).value();
  EXPECT_EQ(facts.common_name, "kube-apiserver");
  EXPECT_EQ(facts.organizations, (std::vector<std::string>{"b", "a"}));
  EXPECT_EQ(facts.dns_names, (std::vector<std::string>{"kubernetes", "kubernetes.default.svc"}));
  EXPECT_EQ(facts.ip_addresses, (std::vector<std::string>{"10.96.0.1", "::1"}));
  EXPECT_EQ(facts.issuer, "troupe-ca");
  EXPECT_EQ(facts.not_after, now + year.lifetime);
  EXPECT_LT(facts.not_before, now);
  EXPECT_TRUE(facts.server && !facts.client && !facts.authority);
  EXPECT_TRUE(inspect(w.ca.certificate_pem)->authority);
}

TEST(certificate, is_trusted_for_its_purpose_and_time_only) {
  world w, other;
  const auto client = issue(w.ca, {.common_name = "alice", .client = true}, year, w.random).value();
  EXPECT_TRUE(verify(client.certificate_pem, w.ca.certificate_pem, purpose::client, now).has_value());
  EXPECT_EQ(verify(client.certificate_pem, w.ca.certificate_pem, purpose::server, now).error().code(),
            error_code::untrusted);
  EXPECT_EQ(verify(client.certificate_pem, other.ca.certificate_pem, purpose::client, now).error().code(),
            error_code::untrusted);
  EXPECT_EQ(
      verify(client.certificate_pem, w.ca.certificate_pem, purpose::client, now + year.lifetime + 1s).error().code(),
      error_code::expired);
  EXPECT_EQ(verify(client.certificate_pem, w.ca.certificate_pem, purpose::client, now - 25h).error().code(),
            error_code::expired);
  EXPECT_TRUE(verify(client.certificate_pem, w.ca.certificate_pem, purpose::client, now - 23h).has_value());
}

TEST(certificate, a_name_cannot_add_entries) {
  world w;
  const auto made =
      issue(w.ca, {.common_name = "x,O=system:masters", .dns_names = {"a,DNS:b"}, .server = true}, year, w.random);
  ASSERT_TRUE(made.has_value());
  const auto facts = inspect(made->certificate_pem).value();
  EXPECT_TRUE(facts.organizations.empty());
  EXPECT_EQ(facts.dns_names, (std::vector<std::string>{"a,DNS:b"}));
}

TEST(certificate, can_be_issued_for_a_key_that_stays_elsewhere) {
  world w;
  const auto theirs = key::make_ec().value();
  const auto public_part = key::from_pem(theirs.public_pem()).value();
  const auto pem =
      issue_for(w.ca, public_part, {.common_name = "system:node:n1", .organizations = {"system:nodes"}, .client = true},
                year, w.random);
  ASSERT_TRUE(pem.has_value());
  EXPECT_TRUE(verify(*pem, w.ca.certificate_pem, purpose::client, now).has_value());
}

TEST(certificate, serials_and_hashes_differ_from_key_to_key) {
  world w;
  const auto a = issue(w.ca, {.common_name = "a"}, year, w.random).value();
  const auto b = issue(w.ca, {.common_name = "a"}, year, w.random).value();
  EXPECT_NE(inspect(a.certificate_pem)->serial, inspect(b.certificate_pem)->serial);
  EXPECT_NE(*public_key_hash(a.certificate_pem), *public_key_hash(b.certificate_pem));
  EXPECT_EQ(public_key_hash(a.certificate_pem)->size(), 64U);
}

TEST(certificate, bad_input_is_an_error_with_a_reason) {
  world w;
  for (const auto* bad : {"", "hello", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"}) {
    EXPECT_EQ(inspect(bad).error().code(), error_code::invalid_argument);
    EXPECT_FALSE(verify(bad, w.ca.certificate_pem, purpose::client, now).has_value());
    EXPECT_FALSE(public_key_hash(bad).has_value());
  }
  EXPECT_FALSE(issue(w.ca, {.common_name = "x", .ip_addresses = {"not-an-address"}}, year, w.random).has_value());
}

TEST(certificate, a_cluster_starts_in_milliseconds) {
  const auto start = std::clock();
  world w;
  ASSERT_TRUE(
      issue(w.ca, {.common_name = "server", .dns_names = {"localhost"}, .server = true}, year, w.random).has_value());
  ASSERT_TRUE(issue(w.ca, {.common_name = "admin", .client = true}, year, w.random).has_value());
  // This takes 1 ms of CPU time. The margin is for sanitizers.
  EXPECT_LT(std::clock() - start, CLOCKS_PER_SEC / 2);
}

} // namespace
} // namespace troupe::net::certificates
