#include "storage/restic/scratch_table.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_scratch_table, holds_more_than_its_memory) {
  const engine::test::scratch directory;
  const scratch_table table(directory.path() + "/table", 256 << 10, [](auto) { return true; });
  auto first = table.section("a"), second = table.section("b");
  for (unsigned i = 0; i < 2000; ++i)
    first.put(std::to_string(i), fixture::random_bytes(500, i));
  second.put("1", "other");
  for (unsigned i = 0; i < 2000; ++i)
    ASSERT_EQ(first.find(std::to_string(i)), fixture::random_bytes(500, i));
  EXPECT_EQ(second.find("1"), "other");
  EXPECT_EQ(second.find("2"), std::nullopt);
}

TEST(restic_scratch_table, needs_disk_space_only_when_its_memory_is_full) {
  const engine::test::scratch directory;
  scratch_table table(directory.path() + "/table", 256 << 10, [](auto) { return false; });
  table.put("a", std::string(100 << 10, 'x'));
  EXPECT_THROW(table.put("b", std::string(100 << 10, 'x')), std::runtime_error);
}

} // namespace
} // namespace troupe::storage::restic
