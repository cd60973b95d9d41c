#include "actors/apiserver/audit/log_file.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <iterator>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::audit {
namespace {

namespace fs = std::filesystem;

struct log_file_test : testing::Test {
  log_file_test() {
    std::string name = (fs::temp_directory_path() / "audit-XXXXXX").string();
    folder = mkdtemp(name.data());
  }
  ~log_file_test() override { fs::remove_all(folder); }
  static std::string text(const fs::path& p) {
    std::ifstream in(p);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  static unsigned mode(const fs::path& p) {
    struct stat found{};
    stat(p.c_str(), &found);
    return found.st_mode & 0777;
  }
  fs::path folder;
  const api::time_point now = api::parse_time("2026-11-22T16:02:28.123Z").value();
};

TEST_F(log_file_test, is_closed_to_others_even_if_it_was_there) {
  auto path = folder / "new" / "audit.log";
  {
    log_file f(path, {});
    ASSERT_TRUE(f.open());
    ASSERT_TRUE(f.write("one\n", now));
  }
  EXPECT_EQ(mode(path), 0600U);
  EXPECT_EQ(mode(path.parent_path()), 0700U);
  ASSERT_EQ(chmod(path.c_str(), 0644), 0);
  log_file again(path, {});
  ASSERT_TRUE(again.open());
  ASSERT_TRUE(again.write("two\n", now));
  EXPECT_EQ(mode(path), 0600U);
  EXPECT_EQ(text(path), "one\ntwo\n");
}

TEST_F(log_file_test, a_full_one_is_put_aside_and_the_oldest_go) {
  auto path = folder / "audit.log";
  log_file f(path, {.megabytes = 1, .backups = 2});
  ASSERT_TRUE(f.open());
  const std::string half(600'000, 'x');
  for (int i = 0; i < 5; ++i)
    ASSERT_TRUE(f.write(half, now + std::chrono::seconds(i)));
  std::size_t count = 0;
  for (auto& entry : fs::directory_iterator(folder)) {
    ++count;
    EXPECT_EQ(fs::file_size(entry), half.size());
    EXPECT_EQ(mode(entry), 0600U);
  }
  EXPECT_EQ(count, 3U);
  EXPECT_TRUE(fs::exists(folder / "audit-2026-11-22T16-02-32.123.log"));
  EXPECT_FALSE(fs::exists(folder / "audit-2026-11-22T16-02-29.123.log"));
}

TEST_F(log_file_test, says_why_it_cannot_be_written) {
  log_file f(folder, {});
  auto ok = f.open();
  ASSERT_FALSE(ok);
  EXPECT_NE(ok.error().message().find(folder.string() + ": Is a directory"), std::string::npos) << ok.error();
}

} // namespace
} // namespace troupe::actors::audit
