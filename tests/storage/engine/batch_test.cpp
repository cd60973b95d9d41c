#include "storage/engine/engine.hpp"
#include <gtest/gtest.h>

namespace troupe::storage::engine {
namespace {

TEST(batch_test, changes_keep_their_order_and_bytes) {
  batch b;
  EXPECT_TRUE(b.empty());
  b.put(1, "key", std::string("va\0lue", 6));
  b.remove(2, "gone");
  b.remove_range(0, "a", "z");
  ASSERT_EQ(b.size(), 3U);
  EXPECT_EQ(b.at(0).value.size(), 6U);
  EXPECT_EQ(b.at(1).what, batch::verb::remove);
  EXPECT_EQ(b.at(1).key, "gone");
  EXPECT_EQ(b.at(1).where, 2);
  EXPECT_EQ(b.at(2).value, "z");
  EXPECT_EQ(b.bytes(), 15U);
  b.clear();
  EXPECT_TRUE(b.empty());
  EXPECT_EQ(b.bytes(), 0U);
}

TEST(batch_test, a_large_one_keeps_every_change_and_is_used_again) {
  auto text = [](int i) {
    return std::string(static_cast<std::size_t>(i % 7 * 5'000), static_cast<char>('a' + i % 26));
  };
  batch b;
  for (int round = 0; round < 3; ++round, b.clear()) {
    for (int i = 0; i < 300; ++i) b.put(1, std::to_string(i), text(i));
    auto moved = std::move(b);
    for (int i = 0; i < 300; ++i) {
      ASSERT_EQ(moved.at(static_cast<std::size_t>(i)).key, std::to_string(i));
      ASSERT_EQ(moved.at(static_cast<std::size_t>(i)).value, text(i));
    }
    b.clear();
    b = std::move(moved);
  }
}

} // namespace
} // namespace troupe::storage::engine
