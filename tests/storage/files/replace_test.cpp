#include "storage/files/replace.hpp"
#include <fstream>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace troupe::storage::files {
namespace {

namespace fs = std::filesystem;
constexpr auto durable = durability::power_failure;

/// tests/e2e/power_test.py checks what survives a power failure.
struct replace_test : testing::Test {
  void SetUp() override { fs::create_directories(root); }
  void TearDown() override { fs::remove_all(root); }

  [[nodiscard]] std::string content(const std::string& name) const {
    std::ifstream in(root / name);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  [[nodiscard]] auto entries() const { return std::distance(fs::directory_iterator(root), {}); }

  fs::path root = testing::TempDir() + "troupe-replace-" + std::to_string(::getpid());
};

TEST_F(replace_test, sets_the_content_and_the_mode_whatever_the_umask) {
  ASSERT_TRUE(replace(root / "a", "a longer text", durable));
  const auto mask = ::umask(0077);
  EXPECT_TRUE(replace(root / "a", "new", durable, {.mode = 0644}));
  ::umask(mask);
  EXPECT_EQ(content("a"), "new");
  EXPECT_EQ(fs::status(root / "a").permissions(), fs::perms{0644});
  EXPECT_EQ(entries(), 1);
}

TEST_F(replace_test, creates_parents_only_on_request) {
  const auto rejected = replace(root / "a/b/c", "text", durable);
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().number, ENOENT);
  ASSERT_TRUE(replace(root / "a/b/c", "text", durable, {.parent_mode = 0700}));
  EXPECT_EQ(content("a/b/c"), "text");
  EXPECT_EQ(fs::status(root / "a").permissions(), fs::perms::owner_all);
  EXPECT_FALSE(files::create_directories(root / "a/b/c", 0700, durable));
}

TEST_F(replace_test, does_not_write_through_a_link_with_the_name_of_the_draft) {
  ASSERT_TRUE(replace(root / "other", "kept", durable));
  fs::create_symlink(root / "other", root / "a.new");
  ASSERT_TRUE(replace(root / "a", "secret", durable));
  EXPECT_EQ(content("other"), "kept");
}

TEST_F(replace_test, a_failure_leaves_no_draft) {
  fs::create_directory(root / "a");
  EXPECT_FALSE(replace(root / "a", "text", durable));
  EXPECT_EQ(entries(), 1);
}

TEST_F(replace_test, concurrent_writers_never_mix_their_content) {
  const auto keep_writing = [this](char letter) {
    for (int i = 0; i < 20; ++i) {
      EXPECT_TRUE(
          replace(root / "a", std::string(9000, letter), durability::process_crash, {.concurrent_writers = true}));
      const auto seen = content("a");
      EXPECT_EQ(seen, std::string(9000, seen[0]));
    }
  };
  const std::jthread other(keep_writing, 'x');
  keep_writing('y');
}

TEST_F(replace_test, moves_what_it_cannot_open) {
  fs::create_symlink("nowhere", root / "a");
  EXPECT_FALSE(commit(root / "a", root / "b", durable));
  EXPECT_TRUE(files::move(root / "a", root / "b", durable));
  EXPECT_TRUE(fs::is_symlink(root / "b"));
}

} // namespace
} // namespace troupe::storage::files
