#include "actors/store/interface/values.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::shards {
namespace {

const std::string key = "/registry/secrets/a/x", text = R"({"kind":"Secret","metadata":{"name":"x"}})";
const cipher_ptr cipher = std::make_shared<const storage::encryption::cipher>("secret");
const policies::cluster::shard_map map =
    policies::cluster::with_encryption({}, storage::encryption::key_id(1), {"secrets"});

store::mvcc::key_value stored(store::mvcc::bytes value) { return {key, 1, 7, 1, 0, std::move(value)}; }

TEST(values, types_that_are_encrypted_can_be_read_again) {
  auto secret = value_of(cipher, &map, "secrets", key, text);
  EXPECT_EQ(secret->find("Secret"), std::string::npos);
  auto read = object_of(cipher, stored(secret)).value();
  ASSERT_TRUE(read);
  EXPECT_EQ(read->name(), "x");
  EXPECT_EQ(read->revision(), 7);
  EXPECT_EQ(*value_of(cipher, &map, "configmaps", key, text), text);
  EXPECT_TRUE(object_of(cipher, stored(store::mvcc::make_bytes(text)))) << "from before it was encrypted";
}

TEST(values, what_cannot_be_decrypted_is_an_error) {
  auto other = std::make_shared<const storage::encryption::cipher>("another");
  EXPECT_FALSE(object_of(cipher, stored(value_of(other, &map, "secrets", key, text))));
}

TEST(values, a_host_without_the_current_secret_does_not_encrypt) {
  const cipher_ptr current =
      std::make_shared<const storage::encryption::cipher>("root", std::vector<std::string>{"new"});
  const auto rotated = policies::cluster::with_encryption(map, current->new_key_id(1), {"secrets"}, true);
  EXPECT_TRUE(check_encryption_key(cipher, &map, "secrets"));
  EXPECT_TRUE(check_encryption_key(current, &rotated, "secrets"));
  EXPECT_TRUE(check_encryption_key(cipher, &rotated, "configmaps"));
  EXPECT_FALSE(check_encryption_key(cipher, &rotated, "secrets"));
  EXPECT_FALSE(renewed(cipher, rotated, "secrets", stored(store::mvcc::make_bytes(text))));
}

TEST(values, are_renewed_when_their_key_is_not_that_of_today) {
  auto plain = stored(store::mvcc::make_bytes(text));
  auto first = renewed(cipher, map, "secrets", plain);
  ASSERT_TRUE(first && *first);
  EXPECT_FALSE(*renewed(cipher, map, "secrets", stored(*first)));
  auto next = policies::cluster::with_encryption(map, storage::encryption::key_id(2), {"secrets"});
  auto second = renewed(cipher, next, "secrets", stored(*first));
  ASSERT_TRUE(second && *second);
  EXPECT_EQ(storage::encryption::key_of(**second), storage::encryption::key_id(2));
  auto back = renewed(cipher, policies::cluster::with_plain_values(next), "secrets", stored(*second));
  ASSERT_TRUE(back && *back);
  EXPECT_EQ(**back, text);
}

} // namespace
} // namespace troupe::actors::shards
