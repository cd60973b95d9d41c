#include "policies/api/trust_anchors.hpp"
#include "policies/text/strings.hpp"
#include "tests/policies/api/sample_certificates.hpp"
#include "tests/support/message_or_empty.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::trust {
namespace {

TEST(trust_anchors, parsing_skips_comments_and_malformed_blocks) {
  const std::string malformed = "-----BEGIN CERTIFICATE-----\n!!!!\n-----END CERTIFICATE-----\n";
  const auto blocks =
      parse_pem("# first\n" + first_ca + malformed + troupe::text::replace_all(second_ca, "\n", "\r\n") + "end");
  ASSERT_EQ(blocks.size(), 2U);
  EXPECT_EQ(certificate_pem(blocks[0].der), first_ca);
  EXPECT_EQ(certificate_pem(blocks[1].der), second_ca);
  EXPECT_TRUE(parse_pem({}).empty());
}

TEST(trust_anchors, an_anchor_is_one_ca_certificate_without_headers) {
  const auto ca = parse_pem(first_ca).at(0);
  EXPECT_EQ(message_or_empty(check_anchor(ca)), "");
  EXPECT_EQ(message_or_empty(check_anchor({"PRIVATE KEY", false, ca.der})), "has bad block type: PRIVATE KEY");
  EXPECT_EQ(message_or_empty(check_anchor({ca.type, false, ca.der + "x"})), "does not parse as X.509");
  EXPECT_EQ(message_or_empty(check_anchor(parse_pem(leaf_certificate).at(0))), "does not have the CA bit set");
  const auto with_header = std::string(first_ca).insert(first_ca.find('\n'), "\nName: value\n");
  EXPECT_EQ(message_or_empty(check_anchor(parse_pem(with_header).at(0))), "has PEM block headers");
}

} // namespace
} // namespace troupe::policies::trust
