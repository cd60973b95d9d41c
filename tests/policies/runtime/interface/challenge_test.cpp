#include "policies/runtime/interface/registry_response.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(challenge, schemes_and_details_are_told_apart) {
  auto all = parse_challenges(
      R"(Bearer realm="https://auth.test/token",service="reg.test",scope="repository:a/b:pull,push", basic Realm=x)");
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all[0].scheme, "bearer");
  EXPECT_EQ(all[0].detail("realm"), "https://auth.test/token");
  EXPECT_EQ(all[0].detail("scope"), "repository:a/b:pull,push");
  EXPECT_EQ(all[0].detail("error"), "");
  EXPECT_EQ(all[1].scheme, "basic");
  EXPECT_EQ(all[1].detail("realm"), "x");
}

TEST(challenge, odd_fields_end_somewhere) {
  for (auto* text :
       {"", ",,", "=", "a=b", "Basic realm=\"", "Basic \"", "Basic realm=\"\\", "Basic realm", "Bearer ,=,"})
    EXPECT_LE(parse_challenges(text).size(), 2u) << text;
  EXPECT_EQ(parse_challenges(R"(Basic realm="a\"b")")[0].detail("realm"), "a\"b");
}

} // namespace
} // namespace troupe::policies::oci
