#include "tests/policies/kubelet/offline/objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::offline {
namespace {

const api::group_resource slices_type{"discovery.k8s.io", "endpointslices"};

std::string file_text(std::string_view owner, const tables& state) {
  std::string out;
  encode_file(owner, state, [&out](std::string_view record) {
    EXPECT_EQ(record.find('\n'), record.size() - 1);
    out += record;
  });
  return out;
}

std::string changes_text(const tables& before, const tables& after) {
  std::string out;
  encode_changes(before, after, [&out](std::string_view record) { out += record; });
  return out;
}

error_or<decoded_file> decode_file(const std::string& owner, std::string_view bytes) {
  file_decoder decoder(owner);
  for (std::size_t at = 0; at < bytes.size(); at += 7)
    decoder.add(bytes.substr(at, 7));
  return decoder.finish();
}

struct offline_state_file : testing::Test {
  tables first{{pods_type, table({object("a", "kept", R"({"spec":{"text":"x\ncommit 0\n"}})"), object("a", "old")})},
               {nodes_type, table({object("", "n1"), object("", "n2")})},
               {slices_type, {}}};
  tables second{{pods_type, table({first[pods_type].find({"a", "kept"}), object("b", "new")})},
                {nodes_type, table({object("", "n1")})},
                {slices_type, {}}};
  std::string base = file_text("me", first), change = changes_text(first, second);
};

TEST_F(offline_state_file, restores_objects_changes_and_empty_types) {
  const auto file = decode_file("me", base + change);
  ASSERT_TRUE(file) << file.error();
  EXPECT_EQ(file_text("me", file->state), file_text("me", second));
  EXPECT_EQ(keys(file->state, pods_type), "a/kept b/new ");
  EXPECT_EQ(keys(file->state, nodes_type), "n1 ");
  EXPECT_EQ(keys(file->state, slices_type), "");
  EXPECT_EQ(file->first_batch_bytes, base.size());
  EXPECT_FALSE(file->torn);
}

TEST_F(offline_state_file, writes_only_what_has_changed) {
  EXPECT_EQ(change.find("kept"), change.npos);
  EXPECT_EQ(change.find("n1"), change.npos);
  EXPECT_EQ(changes_text(decode_file("me", base)->state, first), "");
}

TEST_F(offline_state_file, has_a_stable_format) {
  EXPECT_EQ(file_text("c/2", {{secrets_type, table({api::object::parse(R"({"metadata":{"name":"s"}})")})}}),
            "troupe-offline-state 1 c/2\ntype secrets\nput {\"metadata\":{\"name\":\"s\"}}\ncommit c15b225c\n");
}

TEST_F(offline_state_file, an_interrupted_append_leaves_the_previous_state) {
  for (std::size_t size = 1; size < change.size(); ++size)
    for (const auto& tail :
         {change.substr(0, size), change.substr(0, size) + std::string(change.size() - size, '\0')}) {
      const auto file = decode_file("me", base + tail);
      ASSERT_TRUE(file) << size;
      EXPECT_TRUE(file->torn);
      EXPECT_EQ(file_text("me", file->state), base);
    }
}

TEST_F(offline_state_file, rejects_any_damage_before_the_last_batch) {
  const auto bytes = base + change + changes_text(second, first);
  for (std::size_t at = 0; at < base.size() + change.size(); ++at) {
    auto damaged = bytes;
    damaged[at] ^= 4;
    EXPECT_FALSE(decode_file("me", damaged)) << at;
  }
  for (std::size_t size = 0; size < base.size(); ++size)
    EXPECT_FALSE(decode_file("me", base.substr(0, size))) << size;
}

TEST_F(offline_state_file, rejects_a_newer_format_and_another_owner) {
  EXPECT_EQ(decode_file("me", "troupe-offline-state 2 me\n").error().message(),
            "it has format 2, and this release reads format 1");
  EXPECT_EQ(decode_file("you", base).error().message(), "it belongs to another node or cluster");
}

TEST_F(offline_state_file, notices_secrets_that_are_no_longer_current) {
  const tables with{{secrets_type, table({object("a", "s")})}}, without{{secrets_type, {}}};
  EXPECT_FALSE(has_obsolete_secret(without, with));
  EXPECT_TRUE(has_obsolete_secret(with, {{secrets_type, table({object("a", "s", "{}", 11)})}}));
  EXPECT_TRUE(decode_file("me", file_text("me", with) + changes_text(with, without))->obsolete_secret);
  EXPECT_FALSE(decode_file("me", base + change)->obsolete_secret);
}

} // namespace
} // namespace troupe::policies::offline
