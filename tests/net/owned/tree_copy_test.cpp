#include "net/owned/tree_copy.hpp"
#include "tests/support/file_tree.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <random>
#include <sys/mman.h>
#include <sys/xattr.h>
#include <thread>

namespace troupe::net::owned {
namespace {

namespace fs = std::filesystem;
using file_tree::change_randomly, file_tree::content, file_tree::describe, file_tree::put, file_tree::status_of;

struct tree_copy_test : testing::Test {
  using kind = tree_change::kind;
  fs::path top = fs::temp_directory_path() / ("tree copy " + std::to_string(::getpid()));
  fs::path from = top / "from", to = top / "to", outside = top / "outside";
  tree_copy copy{from, to};
  std::map<std::string, std::string> outside_before;

  void SetUp() override {
    for (const auto& each : {from, to, outside})
      fs::create_directories(each);
    put(outside / "file", "private");
    outside_before = describe(outside);
  }
  void TearDown() override {
    EXPECT_EQ(describe(outside), outside_before);
    EXPECT_TRUE(directory(top).remove_self());
  }
  void pass() {
    const auto totals = copy.run(copy_mode::exact);
    EXPECT_TRUE(totals) << totals.error();
    EXPECT_EQ(describe(to), describe(from));
  }
};

TEST_F(tree_copy_test, little_memory_never_gives_an_incomplete_copy) {
  for (int i = 0; i < 20; ++i)
    put(from / std::to_string(i), "first");
  EXPECT_FALSE(tree_copy(from, to, 100).run(copy_mode::exact));
  tree_copy small(from, to, 1000); // The names fit, but the index does not.
  ASSERT_TRUE(small.run(copy_mode::live));
  put(from / "9", "second");
  ASSERT_TRUE(small.run(copy_mode::exact));
  EXPECT_EQ(describe(to), describe(from));
}

TEST_F(tree_copy_test, preserves_metadata_links_and_holes) {
  fs::create_directory(from / "dir");
  put(from / "dir/\xff\n name", "data");
  put(from / "sparse", "end", 16 << 20);
  fs::create_hard_link(from / "dir/\xff\n name", from / "link");
  fs::create_symlink(outside / "file", from / "symlink");
  ASSERT_EQ(::mkfifo((from / "fifo").c_str(), 0640), 0);
  for (const auto* name : {"link", "symlink", "dir"})
    EXPECT_TRUE(::lchown((from / name).c_str(), 123, 456) == 0 || ::geteuid() != 0);
  fs::permissions(from / "link", fs::perms(06751));
  ::setxattr((from / "dir").c_str(), "user.note", "kept", 4, 0);
  fs::create_symlink(outside, to / "dir");
  fs::create_symlink(outside / "file", to / "sparse");
  pass();
  EXPECT_LT(status_of(to / "sparse").st_blocks, 1024);
  ::removexattr((from / "dir").c_str(), "user.note");
  pass();
  EXPECT_TRUE(copy.sync());
}

TEST_F(tree_copy_test, copies_only_changes_even_if_they_hide_from_the_modification_time) {
  for (const auto* name : {"mapped", "backdated", "unchanged"})
    put(from / name, std::string(2 << 20, 'a'));
  const net::process::fd mapped(::open((from / "mapped").c_str(), O_RDWR));
  auto* page = static_cast<char*>(::mmap(nullptr, 4096, PROT_WRITE, MAP_SHARED, mapped.number(), 0));
  ASSERT_NE(page, MAP_FAILED);
  page[0] = 'b';
  // The reader trusts only old timestamps. One tick of the file system's clock stands for the minute.
  while (put(top / "clock", "a") && fs::last_write_time(top / "clock") <= fs::last_write_time(from / "mapped"))
    std::this_thread::yield();
  tree_reader reader(from);
  tree_writer writer(to, false);
  for (reader.start(copy_mode::live, std::time(nullptr) + 60); !reader.done();)
    writer.apply(reader.next());
  page[1] = 'c';
  const auto time = fs::last_write_time(from / "backdated");
  put(from / "backdated", "d", 1 << 20);
  fs::last_write_time(from / "backdated", time);
  for (reader.start(copy_mode::exact); !reader.done();)
    writer.apply(reader.next());
  EXPECT_EQ(describe(to), describe(from));
  EXPECT_LE(reader.totals().copied_bytes, 512 << 10);
  ::munmap(page, 4096);
}

TEST_F(tree_copy_test, an_exact_pass_repairs_any_changes_during_a_live_pass) {
  std::mt19937 random(1);
  const auto disturb = [&](const copy_totals&) {
    change_randomly(from, random);
    return true;
  };
  for (int round = 0; round < 60 && !HasFailure(); ++round) {
    const auto live = copy.run(copy_mode::live, disturb);
    ASSERT_TRUE(live) << live.error();
    pass();
  }
}

TEST_F(tree_copy_test, does_not_follow_a_directory_that_becomes_a_link) {
  for (int at = 0; at < 6; ++at) {
    fs::remove_all(from / "dir");
    fs::create_directory(from / "dir");
    put(from / "dir/file", "own");
    int step = 0;
    EXPECT_TRUE(copy.run(copy_mode::live, [&](const copy_totals&) {
      if (step++ != at) return true;
      fs::remove_all(from / "dir");
      fs::create_symlink(outside, from / "dir");
      return true;
    }));
    EXPECT_TRUE(fs::is_symlink(to / "dir") || content(to / "dir/file") != "private");
  }
}

TEST_F(tree_copy_test, a_disturbed_exact_pass_fails_and_the_next_one_starts_over) {
  put(from / "file", "a");
  off_t size = 1;
  EXPECT_FALSE(copy.run(copy_mode::exact, [&](const copy_totals&) { return put(from / "file", "a", size++); }));
  EXPECT_FALSE(copy.sync());
  EXPECT_FALSE(copy.run(copy_mode::live, [](const copy_totals&) { return false; }));
  pass();
}

TEST_F(tree_copy_test, verification_detects_damaged_data) {
  put(from / "file", "data");
  const auto send = [&](bool damage) {
    tree_reader reader(from);
    tree_writer writer(to, true);
    std::string bytes;
    for (reader.start(copy_mode::exact); !reader.done();)
      encode_change(bytes, reader.next());
    if (damage) bytes[bytes.find("data")] = 'D';
    for (std::string_view rest = bytes; !rest.empty();)
      writer.apply(decode_change(rest));
    return writer.done();
  };
  EXPECT_THROW(send(true), std::runtime_error);
  EXPECT_TRUE(send(false));
  EXPECT_EQ(describe(to), describe(from));
}

TEST_F(tree_copy_test, rejects_changes_that_lead_outside) {
  const std::vector<tree_change> invalid{{.type = kind::enter, .name = ".."},
                                         {.type = kind::create, .name = "../outside/file"},
                                         {.type = kind::patch, .name = "y"},
                                         {.type = kind::hard_link, .name = "a", .data = "../outside/file"},
                                         {.type = kind::hard_link, .name = "a", .data = "z/file"}};
  fs::create_symlink(outside / "file", to / "y");
  fs::create_symlink(outside, to / "z");
  for (const auto& change : invalid) {
    tree_writer writer(to, false);
    writer.apply({.type = kind::enter});
    EXPECT_THROW(writer.apply(change), std::runtime_error) << change.name << change.data;
  }
}

} // namespace
} // namespace troupe::net::owned
