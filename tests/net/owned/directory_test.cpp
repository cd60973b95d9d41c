#include "net/owned/directory.hpp"
#include "net/owned/mounts.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sched.h>
#include <set>
#include <sys/mount.h>
#include <thread>

namespace troupe::net::owned {
namespace {

namespace fs = std::filesystem;

/// "own" belongs to the instance, and "other" to a bystander.
struct owned_directory : testing::Test {
  std::string top = fs::canonical(fs::temp_directory_path()) / ("owned test " + std::to_string(::getpid()));
  std::string own = top + "/own", other = top + "/other";

  void SetUp() override {
    touch(own + "/a/b/file");
    touch(other + "/file");
    fs::permissions(other + "/file", fs::perms(0600));
  }
  void TearDown() override {
    EXPECT_EQ(fs::status(other + "/file").permissions(), fs::perms(0600));
    EXPECT_TRUE(directory(top).remove_self());
  }
  static void touch(const fs::path& path) {
    fs::create_directories(path.parent_path());
    std::ofstream(path) << "x";
  }
  /// Runs `body` in a mount namespace of its own, in which `top` is a shared mount. False without the privilege.
  bool with_mounts(const std::function<void()>& body) {
    bool allowed = false;
    std::thread([&] {
      allowed = ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                ::mount(top.c_str(), top.c_str(), nullptr, MS_BIND, nullptr) == 0 &&
                ::mount(nullptr, top.c_str(), nullptr, MS_SHARED, nullptr) == 0;
      if (allowed) body();
    }).join();
    return allowed;
  }
};

TEST_F(owned_directory, rejects_paths_that_are_not_strictly_below_it) {
  const directory root(own);
  for (std::string path : {"", ".", "..", "/", "a/", "/a", "a//b", "a/..", "../other", "a/./b"}) {
    EXPECT_FALSE(root.remove(path)) << path;
    EXPECT_FALSE(root.unmount(path)) << path;
    EXPECT_FALSE(root.open(path)) << path;
    EXPECT_FALSE(root.below(path).remove_self()) << path;
  }
  EXPECT_FALSE(root.remove(std::string("a\0b", 3)));
  EXPECT_FALSE(directory(own + "/").remove_self());
  EXPECT_TRUE(fs::exists(own + "/a/b/file"));
}

TEST_F(owned_directory, cannot_be_the_root_of_the_host) {
  for (auto* path : {"", "/", "//", "/proc/.."})
    EXPECT_FALSE(directory(path).self()) << path;
}

TEST_F(owned_directory, removes_files_trees_and_what_is_missing) {
  const directory root(own);
  EXPECT_TRUE(root.remove("a/b/file"));
  EXPECT_TRUE(fs::is_empty(own + "/a/b"));
  for (auto* path : {"a", "a", "a/b"})
    EXPECT_TRUE(root.remove(path)) << path;
  EXPECT_TRUE(fs::is_empty(own));
  EXPECT_TRUE(root.remove_self());
  EXPECT_FALSE(fs::exists(own));
  EXPECT_TRUE(directory(own).remove("a"));
  EXPECT_TRUE(directory(own).unmount("a"));
}

TEST_F(owned_directory, follows_no_links) {
  for (auto* name : {"/link", "/a/link", "/root"})
    fs::create_directory_symlink(other, own + name);
  fs::create_symlink(other + "/file", own + "/a/file");
  const directory root(own);
  EXPECT_FALSE(root.remove("link/file"));
  EXPECT_FALSE(root.set_mode("link/file", 0777));
  EXPECT_TRUE(root.set_mode("a/file", 0777));
  EXPECT_TRUE(root.walk([](const entry& e) { return e.self.set_mode(0777).has_value(); }));
  EXPECT_EQ(fs::status(own + "/a/b/file").permissions(), fs::perms(0777));
  EXPECT_TRUE(directory(own + "/root").remove_self());
  EXPECT_TRUE(root.remove("link"));
  EXPECT_TRUE(root.remove("a"));
  EXPECT_TRUE(fs::is_empty(own));
}

TEST_F(owned_directory, changes_the_file_it_opened_when_a_link_takes_its_name) {
  auto opened = directory(own).open("a/b/file");
  ASSERT_TRUE(opened);
  fs::rename(own + "/a/b/file", own + "/moved");
  fs::create_symlink(other + "/file", own + "/a/b/file");
  EXPECT_TRUE(opened->set_mode(0666));
  EXPECT_EQ(fs::status(own + "/moved").permissions(), fs::perms(0666));
}

TEST_F(owned_directory, stops_when_a_directory_is_moved_out_during_the_walk) {
  std::set<std::string> seen;
  auto walked = directory(own).walk([&](const entry& e) {
    if (seen.empty()) fs::rename(own + "/a/b", other + "/b");
    return seen.insert(e.name).second;
  });
  EXPECT_FALSE(walked);
  EXPECT_EQ(seen, std::set<std::string>{"file"});
}

TEST_F(owned_directory, handles_a_tree_deeper_than_the_limits_of_paths_and_descriptors) {
  constexpr int depth = 2'000;
  net::process::fd at(::open((own + "/a").c_str(), O_PATH));
  for (int i = 0; i < depth; ++i) {
    ASSERT_EQ(::mkdirat(at.number(), "deep", 0700), 0);
    at.reset(::openat(at.number(), "deep", O_PATH));
  }
  at.reset();
  int count = 0, highest_descriptor = 0;
  EXPECT_TRUE(directory(own).walk([&](const entry& e) {
    highest_descriptor = std::max(highest_descriptor, e.parent);
    return ++count > 0;
  }));
  EXPECT_EQ(count, depth + 3);
  EXPECT_LT(highest_descriptor, 500);
  EXPECT_TRUE(directory(own).remove("a"));
  EXPECT_TRUE(fs::is_empty(own));
}

TEST_F(owned_directory, does_not_cross_a_bind_mount_of_the_same_file_system) {
  const bool ran = with_mounts([&] {
    ASSERT_EQ(::mount(other.c_str(), (own + "/a/b").c_str(), nullptr, MS_BIND, nullptr), 0);
    const directory root(own);
    EXPECT_TRUE(root.walk([](const entry& e) { return e.self.set_mode(0777).has_value(); }));
    EXPECT_EQ(root.remove("a").error().message(), "remove " + own + "/a: " + own + "/a/b is a mount point");
    EXPECT_FALSE(root.remove("a/b"));
    EXPECT_TRUE(root.unmount("a"));
    EXPECT_TRUE(root.remove("a"));
  });
  if (!ran) GTEST_SKIP() << "needs the privilege to mount";
}

TEST_F(owned_directory, unmounts_stacked_and_recursive_mounts_but_not_their_originals) {
  const bool ran = with_mounts([&] {
    const auto disk = other + "/disk", sibling = own + "/ab";
    for (auto& path : {disk, sibling, own + "/a/c", own + "/a/c"}) {
      fs::create_directories(path);
      ASSERT_EQ(::mount("tmpfs", path.c_str(), "tmpfs", 0, nullptr), 0);
    }
    ASSERT_EQ(::mount(other.c_str(), (own + "/a/b").c_str(), nullptr, MS_BIND | MS_REC, nullptr), 0);
    EXPECT_EQ(mount_points(own + "/a").size(), 4u);
    EXPECT_TRUE(directory(own).unmount("a"));
    EXPECT_EQ(mount_points(top), (std::vector{top, disk, sibling}));
    EXPECT_TRUE(directory(top).unmount_content());
    EXPECT_EQ(mount_points(top), std::vector{top});
  });
  if (!ran) GTEST_SKIP() << "needs the privilege to mount";
}

TEST_F(owned_directory, ignores_mounts_that_are_hidden_by_a_mount_above_it) {
  const bool ran = with_mounts([&] {
    for (auto& path : {own + "/a/c", own, own + "/a/c"}) {
      fs::create_directories(path);
      ASSERT_EQ(::mount("tmpfs", path.c_str(), "tmpfs", 0, nullptr), 0);
    }
    const auto done = directory(own + "/a").unmount("c");
    EXPECT_TRUE(done) << done.error();
    EXPECT_EQ(mount_points(own + "/a").size(), 1u);
  });
  if (!ran) GTEST_SKIP() << "needs the privilege to mount";
}

TEST_F(owned_directory, new_directories_get_their_mode_and_old_ones_keep_theirs) {
  fs::permissions(own, fs::perms(0700));
  EXPECT_TRUE(make_directories(own + "/x/y", 0777));
  EXPECT_EQ(fs::status(own).permissions(), fs::perms(0700));
  EXPECT_EQ(fs::status(own + "/x").permissions(), fs::perms(0777));
  EXPECT_EQ(fs::status(own + "/x/y").permissions(), fs::perms(0777));
}

} // namespace
} // namespace troupe::net::owned
