#include "storage/engine/engine.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <chrono>
#include <thread>

namespace troupe::storage::engine {
namespace {

TEST(space_reclaimer_test, a_few_large_deletions_free_their_space_among_many_small_keys) {
  constexpr std::size_t large = 500'000, total = 12;
  for (const bool eagerly : {false, true}) {
    const test::scratch directory;
    const options settings{.path = directory.file("db"), .families = {{"versions", 1}}, .write_ahead_log = false};
    const auto database = open_rocksdb(settings).value();
    const std::size_t deleted = eagerly ? 1 : 5;
    batch values, deletions;
    for (std::size_t i = 0; i < total; ++i) {
      values.put(0, "large" + std::to_string(i), std::string(large, 'x'));
      if (i < deleted) deletions.remove(0, "large" + std::to_string(i), large);
    }
    for (int i = 0; i < 1000; ++i)
      deletions.put(0, "small" + std::to_string(i), "x");
    ASSERT_TRUE(database->write(values, durability::sync));
    if (eagerly) database->reclaim_eagerly();
    ASSERT_TRUE(database->write(deletions, durability::sync));
    const auto expected = (total - deleted) * large + large / 2;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (database->size_bytes() > expected && std::chrono::steady_clock::now() < deadline)
      std::this_thread::yield();
    EXPECT_LE(database->size_bytes(), expected);
    EXPECT_EQ(database->find(0, "large11").value(), std::string(large, 'x'));
  }
}

} // namespace
} // namespace troupe::storage::engine
