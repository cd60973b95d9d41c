#include "policies/store/interface/shard_map.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

const std::string key_one = "0000000000000001", key_two = "0000000000000002";

TEST(cluster_encryption, a_type_is_written_with_the_newest_key) {
  shard_map map;
  EXPECT_EQ(key_for(map, "secrets"), "");
  map = with_encryption(map, key_one, {"secrets"});
  EXPECT_EQ(key_for(map, "secrets"), key_one);
  EXPECT_EQ(key_for(map, "configmaps"), "");
  map = with_encryption(map, key_two, {"secrets", "configmaps"});
  EXPECT_EQ(key_for(map, "secrets"), key_two);
  EXPECT_EQ(key_for(map, "configmaps"), key_two);
  EXPECT_EQ(map.changes, 2);
  EXPECT_EQ(with_encryption(map, key_two, {"secrets", "configmaps"}), map);
}

TEST(cluster_encryption, ends_in_two_steps_so_that_no_program_meets_what_it_cannot_read) {
  auto map = with_encryption({}, key_one, {"secrets"});
  auto plain = with_plain_values(map);
  EXPECT_EQ(key_for(plain, "secrets"), "");
  ASSERT_TRUE(plain.encrypted);
  EXPECT_NE(encode(plain).find("\"format\":3"), std::string::npos);
  auto none = without_encryption(plain);
  EXPECT_FALSE(none.encrypted);
  EXPECT_NE(encode(none).find("\"format\":1"), std::string::npos);
  EXPECT_EQ(with_plain_values(none), none);
}

TEST(cluster_encryption, travels_with_the_map) {
  auto map = with_encryption(with_volatile_shard({}), key_one, {"secrets", "configmaps"});
  EXPECT_EQ(decode_shard_map(encode(map)), map);
  for (auto* wrong :
       {R"("x")", "{}", R"({"key":1,"types":[]})", R"({"key":"","types":[1]})", R"({"key":"","types":[],"more":1})"}) {
    auto text = R"({"format":3,"changes":0,"shards":[{"id":0,"founder":0}],"types":{},"moves":[],"encryption":)" +
                std::string(wrong) + "}";
    EXPECT_FALSE(decode_shard_map(text)) << text;
  }
  EXPECT_FALSE(decode_shard_map(R"({"format":3,"changes":0,"shards":[{"id":0,"founder":0}],"types":{},"moves":[]})"));
}

} // namespace
} // namespace troupe::policies::cluster
