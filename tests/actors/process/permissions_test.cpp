#include "actors/process/data_directory.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::cluster {
namespace {

namespace fs = std::filesystem;

struct permissions : ::testing::Test {
  fs::path root = fs::temp_directory_path() / ("troupe-permissions-" + std::to_string(::getpid()));
  ~permissions() override { fs::remove_all(root); }
  unsigned mode(const fs::path& p) const {
    struct stat s{};
    return ::lstat((root / p).c_str(), &s) == 0 ? s.st_mode & 07777 : 0;
  }
};

TEST_F(permissions, a_directory_that_an_earlier_version_left_open_is_closed_to_others) {
  for (auto name : {"data/store", "data/pods/u1", "data/logs/pods", "data/pki", "run/c"})
    fs::create_directories(root / name);
  for (auto name : {"data/cluster.json", "data/lock", "data/troupe.log", "data/roster.json", "outside"}) {
    std::ofstream(root / name) << "x";
    fs::permissions(root / name, fs::perms(0644));
  }
  for (auto name : {"data/store", "data/pods", "data/logs", "data/pki", "run"})
    fs::permissions(root / name, fs::perms(0775));
  fs::create_symlink(root / "outside", root / "data/link");
  cluster_config c;
  c.data_dir = (root / "data").string();
  c.run_dir = (root / "run").string();
  auto closed = close_directories(c);
  ASSERT_TRUE(closed) << closed.error();
  for (auto name : {"data/store", "data/pods", "data/logs", "run"})
    EXPECT_EQ(mode(name), 0750u) << name;
  for (auto name : {"data/lock", "data/troupe.log", "data/roster.json"})
    EXPECT_EQ(mode(name), 0640u) << name;
  for (auto name : {"data/cluster.json", "outside"})
    EXPECT_EQ(mode(name), 0644u) << name;
  EXPECT_EQ(mode("data/pki"), 0775u);
  c.run_dir = (root / "none").string();
  EXPECT_TRUE(close_directories(c)) << "the first start has none";
}

} // namespace
} // namespace troupe::actors::cluster
