#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

TEST(digest, is_that_of_fips_180) {
  EXPECT_EQ(sha256_hex("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_EQ(sha256_hex(""), "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
}

TEST(digest, is_the_sha256_of_all_pieces) {
  sha256_hasher hasher;
  hasher.add("a");
  hasher.add("bc");
  EXPECT_EQ(to_hex(hasher.finish()), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(digest, equal_secrets_are_equal) {
  EXPECT_TRUE(equal_secrets("secret", "secret"));
  EXPECT_TRUE(equal_secrets("", ""));
  EXPECT_FALSE(equal_secrets("secret", "secreT"));
  EXPECT_FALSE(equal_secrets("secret", "secret "));
  EXPECT_FALSE(equal_secrets("secret", ""));
}

} // namespace
} // namespace troupe::text
