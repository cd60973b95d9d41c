#include "policies/api/trust_anchors.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::joining {
namespace {

keyring full_keyring() { return {{7, "use-ca"}, "ca", "sa", {"x", "y"}, {std::string("\0\xff", 2), "b"}, {"\x80"}}; }

TEST(keyring_block, is_found_after_a_private_key) {
  const auto key = trust::encode_pem("EC PRIVATE KEY", "key");
  EXPECT_EQ(find_keyring(key + keyring_pem(full_keyring())), full_keyring());
  EXPECT_EQ(find_keyring(key), keyring{});
  EXPECT_EQ(keyring_pem({}), "");
}

TEST(keyring_block, is_never_mistaken_for_an_empty_keyring) {
  const auto pem = keyring_pem(full_keyring());
  EXPECT_THAT(find_keyring(pem.substr(0, pem.size() / 2)).error().message(), testing::HasSubstr("damaged"));
  EXPECT_THAT(find_keyring(trust::encode_pem("TROUPE KEYRING", R"({"format":2})")).error().message(),
              testing::HasSubstr("format"));
}

} // namespace
} // namespace troupe::policies::joining
