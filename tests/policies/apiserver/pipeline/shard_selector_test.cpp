#include "policies/apiserver/pipeline/shard_selector.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

TEST(shard_selector, selects_half_open_ranges_of_the_hash) {
  // The FNV-1a hashes of "a" and "foobar" are af63dc4c8601ec8c and 85944171f73967e8.
  const auto object = api::object::parse(R"({"metadata":{"name":"n","namespace":"foobar","uid":"a"}})");
  const std::pair<std::string_view, bool> cases[] = {
      {"shardRange(object.metadata.uid, '0xaf63dc4c8601ec8c', '0xaf63dc4c8601ec8d')", true},
      {"shardRange(object.metadata.uid, '0x0', '0xaf63dc4c8601ec8c')", false},
      {"shardRange(object.metadata.uid, '0xaf63dc4c8601ec8d', '0x10000000000000000')", false},
      {R"( shardRange (object.metadata.namespace,"0x85944171f73967e8","0x85944171f73967e9") )", true},
      {"shardRange(object.metadata.uid, '0x1', '0x2') || shardRange(object.metadata.uid, '0x0', '0x10000000000000000')",
       true},
      {"shardRange(object.metadata.uid, '0xb000000000000000', '0xc000000000000000')||"
       "shardRange(object.metadata.uid, '0x0', '0x1')",
       false},
  };
  for (const auto& [input, expected] : cases)
    EXPECT_EQ(shard_selector::parse(input).value().matches(*object), expected) << input;
  EXPECT_TRUE(shard_selector().matches(*object));
}

TEST(shard_selector, rejects_other_expressions) {
  for (const auto* input : {
           " ",
           "true",
           "shardRange(object.metadata.name, '0x0', '0x1')",
           "shardRange(object.metadata.uids, '0x0', '0x1')",
           "shardRange(object.metadata.uid, '0x0')",
           "shardRange(object.metadata.uid, '0', '1')",
           "shardRange(object.metadata.uid, '0x1', '0x1')",
           "shardRange(object.metadata.uid, '0x0', '0x10000000000000001')",
           "shardRange(object.metadata.uid, '0x10000000000000000', '0x10000000000000000')",
           "shardRange(object.metadata.uid, '0x0', '0x1') ||",
           "shardRange(object.metadata.uid, '0x0', '0x1') && true",
           "shardRange(object.metadata.uid, '0x0', '0x1') || shardRange(object.metadata.namespace, '0x0', '0x1')",
       }) {
    const auto selector = shard_selector::parse(input);
    ASSERT_FALSE(selector) << input;
    EXPECT_EQ(selector.error().code, 400);
  }
}

} // namespace
} // namespace troupe::policies::pipeline
