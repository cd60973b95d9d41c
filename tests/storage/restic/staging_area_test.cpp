#include "storage/restic/staging_area.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_staging_area, uses_memory_and_then_the_disk_while_it_has_room) {
  const engine::test::scratch directory;
  const auto path = directory.path() + "/chunks";
  bool has_room = false;
  staging_area staging(path, 3000, [&](auto) { return has_room; });
  const auto first = fixture::random_bytes(1000, 1), second = fixture::random_bytes(1000, 2);
  EXPECT_TRUE(staging.add(id_of(first), first));
  EXPECT_FALSE(staging.add(id_of(second), second));
  EXPECT_TRUE(staging.has_overflowed());
  EXPECT_FALSE(std::filesystem::exists(path));
  has_room = true;
  EXPECT_TRUE(staging.add(id_of(second), second));
  EXPECT_EQ(staging.read(id_of(first)), first);
  EXPECT_EQ(staging.read(id_of(second)), second);
  std::fstream(path) << "corrupt";
  EXPECT_THROW(std::ignore = staging.read(id_of(second)), std::runtime_error);
}

TEST(restic_staging_area, limits_the_number_of_chunks) {
  const engine::test::scratch directory;
  staging_area staging(directory.path() + "/chunks", 3000, [](auto) { return true; });
  int count = 0;
  while (count < 100 && staging.add(id_of(std::to_string(count)), std::to_string(count)))
    ++count;
  EXPECT_EQ(count, 11);
}

} // namespace
} // namespace troupe::storage::restic
