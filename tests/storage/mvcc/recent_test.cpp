#include "storage/mvcc/recent.hpp"
#include <gtest/gtest.h>

namespace troupe::storage::mvcc {
namespace {

key_value_ptr kv(const std::string& key, std::size_t bytes = 0) {
  auto x = std::make_shared<key_value>();
  x->key = key;
  x->value = make_bytes(std::string(bytes, 'x'));
  return x;
}

TEST(recent_test, it_knows_what_was_put_and_what_is_absent) {
  recent_versions r(1 << 20);
  EXPECT_FALSE(r.find("a").has_value());
  r.put("a", kv("a"));
  r.put("b", nullptr);
  EXPECT_EQ((*r.find("a"))->key, "a");
  EXPECT_EQ(*r.find("b"), nullptr);
  r.put("a", nullptr);
  EXPECT_EQ(*r.find("a"), nullptr);
}

TEST(recent_test, what_is_used_stays_and_the_rest_goes) {
  recent_versions r(20'000);
  r.put("used", kv("used", 100));
  r.put("idle", kv("idle", 100));
  for (int i = 0; i < 200; ++i) {
    auto key = "k" + std::to_string(i);
    r.put(key, kv(key, 500));
    EXPECT_TRUE(r.find("used").has_value()) << i;
  }
  EXPECT_FALSE(r.find("idle").has_value());
}

TEST(recent_test, it_knows_of_more_keys_than_it_has_values) {
  recent_versions r(60'000);
  auto known = std::make_shared<key_value>(key_value{"a", 3, 7, 2, 9, make_bytes(std::string(500, 'x'))});
  r.put("a", known);
  r.put("gone", nullptr);
  EXPECT_EQ(*r.find("a", false), known);
  for (int i = 0; i < 100; ++i) r.put("k" + std::to_string(i), kv("k", 1'000));
  EXPECT_FALSE(r.find("a").has_value());
  EXPECT_FALSE(r.find("gone").has_value());
  auto rest = r.find("a", false);
  ASSERT_TRUE(rest && *rest);
  auto& a = **rest;
  EXPECT_EQ(std::tie(a.key, a.create_revision, a.mod_revision, a.version, a.lease),
            std::make_tuple(std::string("a"), 3, 7, 2, 9));
  EXPECT_EQ(a.value, nullptr);
  EXPECT_EQ(r.find("gone", false), std::optional<key_value_ptr>(nullptr));
}

TEST(recent_test, with_age_goes_what_was_not_used) {
  recent_versions r(1 << 20);
  r.put("idle", kv("idle", 100));
  r.put("used", kv("used", 100));
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(r.find("used").has_value()) << i;
    r.age();
  }
  EXPECT_TRUE(r.find("used").has_value());
  EXPECT_FALSE(r.find("idle").has_value());
  EXPECT_FALSE(r.find("idle", false).has_value());
}

TEST(recent_test, a_key_that_is_written_again_and_again_drives_no_other_out) {
  recent_versions r(6'000);
  r.put("idle", kv("idle", 100));
  for (int i = 0; i < 100; ++i) r.put("hot", kv("hot", 1'000));
  EXPECT_TRUE(r.find("idle").has_value());
}

TEST(recent_test, an_old_version_never_comes_back) {
  recent_versions r(4'000);
  r.put("a", kv("old", 100));
  r.put("big", kv("big", 3'000)); // A new generation begins.
  r.put("a", kv("new", 100));
  r.put("big", kv("big", 3'000));
  EXPECT_TRUE(!r.find("a").has_value() || (*r.find("a"))->key == "new");
}

TEST(recent_test, a_large_value_is_not_kept_and_hides_its_predecessor) {
  recent_versions r(8 << 20);
  r.put("a", kv("a", 100));
  r.age();
  r.put("a", std::make_shared<key_value>(key_value{"a", 3, 7, 2, 0, make_bytes(std::string(200'000, 'x'))}));
  EXPECT_FALSE(r.find("a").has_value());
  EXPECT_EQ(r.find("a", false).value()->mod_revision, 7);
  EXPECT_LT(r.memory_bytes(), 200U);
}

} // namespace
} // namespace troupe::storage::mvcc
