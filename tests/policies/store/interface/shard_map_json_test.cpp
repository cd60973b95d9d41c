#include "policies/store/interface/shard_map.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::cluster {
namespace {

shard_map rich() {
  auto map = *with_large_layout({}, 7);
  map = with_running(map, 1);
  map = with_placed(with_fence(map, "pods", 70), "pods", 900);
  map = with_fence(map, "events", 71);
  return with_shard(map, 2);
}

TEST(shard_map_json, comes_back_as_it_was) {
  for (auto& map : {shard_map{}, rich()}) {
    auto back = decode_shard_map(encode(map));
    ASSERT_TRUE(back) << back.error();
    EXPECT_EQ(*back, map);
  }
}

TEST(shard_map_json, hosts_need_format_4) {
  const std::string text = R"({"format":4,"changes":1,"shards":[{"id":0,"founder":0},)"
                           R"({"id":1,"founder":0,"hosts":[2,5]}],"types":{},"moves":[]})";
  auto map = decode_shard_map(text).value();
  EXPECT_EQ(map.shards.back().hosts, (std::set<std::uint64_t>{2, 5}));
  EXPECT_EQ(encode(map), text);
  map = with_encryption(with_volatile_shard(map), "0123456789abcdef", {"secrets"});
  EXPECT_EQ(decode_shard_map(encode(map)).value(), map);
  map.shards[1].hosts.clear();
  EXPECT_TRUE(encode(map).starts_with(R"({"format":3,)"));
  const std::pair<std::string, std::string> damages[] = {
      {R"("format":4)", R"("format":2)"}, {"[2,5]", "[]"}, {"[2,5]", "[0]"}, {R"("id":0)", R"("hosts":[1],"id":0)"}};
  for (const auto& [part, damaged] : damages)
    EXPECT_FALSE(decode_shard_map(std::string(text).replace(text.find(part), part.size(), damaged))) << damaged;
}

TEST(shard_map_json, keys_from_the_keyring_need_format_5_until_all_values_are_plain) {
  const auto map = with_plain_values(with_encryption({}, "0123456789abcdef", {"secrets"}, true));
  EXPECT_TRUE(encode(map).starts_with(R"({"format":5,)"));
  EXPECT_EQ(decode_shard_map(encode(map)).value(), map);
  EXPECT_TRUE(encode(without_encryption(map)).starts_with(R"({"format":1,)"));
}

shard_map with_volatile() {
  auto map = with_volatile_shard(rich());
  auto id = map.shards.back().id;
  auto group = with_life(with_life(*map.shards.back().in_memory, 1, {}), 2, {});
  group = *with_voters(group, {member_id(1, 1), 3, {{member_id(1, 1)}, {member_id(1, 1), member_id(2, 2)}}});
  return with_group(map, id, with_waiting(group, member_id(2, 2), true));
}

TEST(shard_map_json, with_a_volatile_shard_is_nothing_for_older_programs) {
  auto text = encode(with_volatile());
  EXPECT_EQ(text.find(R"({"format":2,)"), 0U) << text;
  EXPECT_EQ(encode(rich()).find(R"({"format":1,)"), 0U) << "without one they read it";
  auto back = decode_shard_map(text);
  ASSERT_TRUE(back) << back.error();
  EXPECT_EQ(*back, with_volatile());
  struct row {
    std::string part, instead, why;
  };
  for (auto& r : std::vector<row>{
         {R"("format":2)", R"("format":1)", "fields that this version does not support"},
         {R"("lives":{"1":1)", R"("lives":{"one":1)", "has an invalid incarnation number"},
         {R"("lives":{"1":1)", R"("lives":{"1":-1)", "has an invalid incarnation number"},
         {R"("voters":[[)", R"("voters":[[],[)", "has no voters"},
         {R"("waiting":[)", R"("waiting":["x",)", "does not list its members"},
         {R"("reserved":)", R"("reserved":-)", "has no number reserved"},
       }) {
    auto bad = text;
    ASSERT_NE(bad.find(r.part), std::string::npos) << r.part << " in " << text;
    bad.replace(bad.find(r.part), r.part.size(), r.instead);
    auto map = decode_shard_map(bad);
    ASSERT_FALSE(map) << bad;
    EXPECT_NE(map.error().message().find(r.why), std::string::npos) << map.error();
  }
}

TEST(shard_map_json, refuses_what_it_does_not_know) {
  struct row {
    std::string text, why;
  };
  const std::string head = R"({"format":1,"changes":1,"shards":[{"id":0,"founder":0}],)";
  for (auto& r : std::vector<row>{
         {"", "invalid JSON"},
         {"[]", "not an object"},
         {R"({"format":6})", "format 6 is not supported by this version"},
         {R"({"format":1})", "has no changes"},
         {head + R"("types":{},"moves":[],"more":1})", "fields that this version does not support"},
         {head + R"("types":{"pods":{"shard":3,"since":1,"until":1,"moves":1}},"moves":[]})",
          "shard that does not exist"},
         {head + R"("types":{},"moves":[{"type":"pods","from":0,"to":1,"phase":"begun","fence":0}]})", "do not exist"},
         {R"({"format":1,"changes":1,"shards":[],"types":{},"moves":[]})", "no shards"},
         {R"({"format":1,"changes":1,"shards":[{"id":1,"founder":0}],"types":{},"moves":[]})",
          "out of order"},
       }) {
    auto map = decode_shard_map(r.text);
    ASSERT_FALSE(map) << r.text;
    EXPECT_NE(map.error().message().find(r.why), std::string::npos) << map.error();
  }
  auto text = encode(rich());
  text.replace(text.find("copying"), 7, "waiting");
  EXPECT_NE(decode_shard_map(text).error().message().find("phase"), std::string::npos);
}

TEST(shard_map_json, survives_damage) {
  std::mt19937 random(1);
  const auto text = encode(with_volatile());
  for (int i = 0; i < 3000; ++i) {
    auto bad = text;
    for (int j = 0; j < 3; ++j) bad[random() % bad.size()] = static_cast<char>(random() % 128);
    auto map = decode_shard_map(bad);
    if (!map) continue;
    EXPECT_TRUE(decode_shard_map(encode(*map)));
  }
}

} // namespace
} // namespace troupe::policies::cluster
