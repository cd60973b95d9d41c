#include "storage/engine/checksum.hpp"
#include "storage/engine/live_file.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utime.h>

namespace troupe::storage::engine {
namespace {

TEST(live_file, only_the_used_part_of_a_preallocated_file_must_be_intact) {
  const auto path = std::filesystem::temp_directory_path() / ("troupe-live-file-" + std::to_string(::getpid()));
  const std::string data(100'000, 'x');
  const live_file file{.path = path, .bytes = data.size(), .checksum = crc32c(data), .allocated = 200'000};
  std::ofstream(path) << data << "unused";
  EXPECT_TRUE(check_metadata(file));
  EXPECT_TRUE(check_content(file));
  std::fstream(path).seekp(99'999).put('y');
  EXPECT_FALSE(check_content(file));
  std::filesystem::remove(path);
  const auto deleted = check_metadata(file);
  ASSERT_FALSE(deleted);
  EXPECT_EQ(deleted.error().code, errc::damaged);
}

TEST(live_file, a_check_does_not_write_the_access_time) {
  const auto path = std::filesystem::temp_directory_path() / ("troupe-live-atime-" + std::to_string(::getpid()));
  std::ofstream(path) << "data";
  const utimbuf times{.actime = 1, .modtime = 2};
  ASSERT_EQ(::utime(path.c_str(), &times), 0);
  EXPECT_TRUE(check_content({.path = path, .bytes = 4, .checksum = crc32c("data")}));
  struct stat found{};
  EXPECT_EQ(::stat(path.c_str(), &found), 0);
  EXPECT_EQ(found.st_atime, 1);
  std::filesystem::remove(path);
}

} // namespace
} // namespace troupe::storage::engine
