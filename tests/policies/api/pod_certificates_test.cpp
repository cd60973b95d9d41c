#include "policies/api/pod_certificates.hpp"
#include "tests/policies/api/sample_pod_certificates.hpp"
#include "tests/support/message_or_empty.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::trust {
namespace {

TEST(pod_certificates, a_stub_needs_a_supported_key_and_its_signature) {
  auto stub = sample_der(ed25519_stub);
  EXPECT_EQ(message_or_empty(check_pkcs10_stub(stub)), "");
  EXPECT_EQ(message_or_empty(check_pkcs10_stub(stub + "x")), "must be a valid PKCS#10 CSR");
  for (std::size_t size = 0; size < stub.size(); ++size) {
    EXPECT_EQ(message_or_empty(check_pkcs10_stub(stub.substr(0, size))), "must be a valid PKCS#10 CSR");
  }
  stub.back() ^= 1;
  EXPECT_EQ(message_or_empty(check_pkcs10_stub(stub)), "invalid signature");
  EXPECT_EQ(message_or_empty(check_pkcs10_stub(sample_der(p224_stub))),
            "elliptic public keys must use curve P256, P384, or P521");
}

TEST(pod_certificates, a_certificate_matches_only_its_own_request) {
  EXPECT_TRUE(has_requested_key(sample_der(good_leaf), sample_der(ed25519_stub)));
  EXPECT_FALSE(has_requested_key(sample_der(good_leaf), sample_der(p224_stub)));
  EXPECT_FALSE(has_requested_key("", ""));
}

} // namespace
} // namespace troupe::policies::trust
