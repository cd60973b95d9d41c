#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::validation {

TEST(signer_names, a_bundle_is_named_after_its_signer) {
  EXPECT_EQ(is_trust_bundle_name("roots.example", ""), messages{});
  EXPECT_EQ(is_trust_bundle_name("example.com:ca:roots", "example.com/ca"), messages{});
  EXPECT_EQ(is_trust_bundle_name("example.com:ca:roots", ""),
            messages{"ClusterTrustBundle without signer name must not have \":\" in its name"});
  EXPECT_EQ(is_trust_bundle_name("example.com:cab:roots", "example.com/ca"),
            messages{"ClusterTrustBundle for signerName example.com/ca must be named with prefix example.com:ca:"});
  for (const auto* name : {"example.com:ca:", "example.com:ca:a:b", "example.com:ca:Roots"})
    EXPECT_NE(is_trust_bundle_name(name, "example.com/ca"), messages{}) << name;
}

} // namespace troupe::policies::validation
