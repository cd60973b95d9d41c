#include "storage/engine/disk_reserve.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::storage::engine {
namespace {

TEST(disk_reserve, a_full_disk_admits_only_what_deletions_need) {
  constexpr std::uint64_t pod = 5'000, large = 700'000;
  EXPECT_TRUE(admits_put(disk_level::ample, 0, large));
  EXPECT_FALSE(admits_put(disk_level::low, 0, large));
  EXPECT_FALSE(admits_put(disk_level::low, pod, large));
  EXPECT_TRUE(admits_put(disk_level::low, 0, pod));
  EXPECT_TRUE(admits_put(disk_level::low, large, large + 100));
  EXPECT_FALSE(admits_put(disk_level::critical, 0, pod));
  EXPECT_FALSE(admits_put(disk_level::critical, large, large));
  EXPECT_TRUE(admits_put(disk_level::critical, pod, pod + 100));
}

TEST(disk_reserve, is_created_beside_a_store_and_refilled_after_use) {
  constexpr std::uint64_t size = 1 << 20;
  std::string directory = testing::TempDir() + "reserve-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const auto file = directory + "/reserve";
  {
    disk_reserve reserve(directory, size);
    EXPECT_FALSE(std::filesystem::exists(file)) << "a new store needs an empty directory";
    std::ofstream(directory + "/FORMAT").close();
    std::filesystem::create_directory(file);
    reserve.refresh();
    EXPECT_EQ(reserve.error(), "cannot open " + file + ": Is a directory");
    std::filesystem::remove(file);
    EXPECT_EQ(reserve.refresh(), disk_level::ample);
    EXPECT_EQ(reserve.error(), "");
    EXPECT_EQ(std::filesystem::file_size(file), size);
    EXPECT_TRUE(release_from_reserve(size / 4));
    EXPECT_EQ(current_disk_level(), disk_level::low);
    EXPECT_TRUE(release_from_reserve(size / 2));
    EXPECT_EQ(current_disk_level(), disk_level::critical);
    EXPECT_FALSE(release_from_reserve(size / 2));
    EXPECT_EQ(reserve.refresh(), disk_level::ample);
    EXPECT_EQ(std::filesystem::file_size(file), size);
  }
  EXPECT_FALSE(release_from_reserve(1));
  std::filesystem::remove_all(directory);
}

} // namespace
} // namespace troupe::storage::engine
