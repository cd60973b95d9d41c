#include "net/process/file_changes.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>

namespace troupe::net::process {
namespace {

struct file_changes : testing::Test {
  void SetUp() override {
    std::filesystem::create_directories(root + "/pki");
    std::ofstream(file) << "first";
  }
  void TearDown() override { std::filesystem::remove_all(root); }

  std::string root = testing::TempDir() + "/file-changes-" + std::to_string(::getpid());
  std::string file = root + "/pki/key";
};

TEST_F(file_changes, a_watch_reports_writes_replacements_moves_and_missing_files) {
  file_watch watch;
  watch.add(file);
  std::ofstream(file + ".new") << "second";
  EXPECT_FALSE(watch.take_changes());
  std::filesystem::rename(file + ".new", file);
  EXPECT_TRUE(watch.take_changes());
  watch.add(file);
  std::ofstream(file) << "third";
  EXPECT_TRUE(watch.take_changes());
  std::filesystem::rename(root + "/pki", root + "/moved");
  EXPECT_TRUE(watch.take_changes());
  watch.add(file);
  EXPECT_TRUE(watch.take_changes());
}

TEST_F(file_changes, a_version_changes_with_the_content_and_a_new_file_has_none) {
  constexpr auto any_age = std::chrono::seconds::min();
  EXPECT_FALSE(settled_version(file, std::chrono::hours(1)));
  const auto before = settled_version(file, any_age);
  EXPECT_EQ(settled_version(file, any_age), before);
  std::ofstream(file) << "second";
  EXPECT_NE(settled_version(file, any_age), before);
}

} // namespace
} // namespace troupe::net::process
