#include "actors/kubelet/backup/capture.hpp"
#include "net/process/process.hpp"
#include "tests/storage/restic/fixture.hpp"
#include "tests/support/file_tree.hpp"
#include "tests/support/random_json.hpp"
#include <sys/mman.h>

namespace troupe::actors::kubelet {
namespace {

struct volume_capture_test : ::testing::Test {
  using new_chunks = storage::restic::new_chunks;
  using description = std::map<std::string, std::string>;

  void SetUp() override {
    if (net::process::find_program("restic").empty()) GTEST_SKIP() << "restic is not installed";
    std::filesystem::create_directory(volume);
  }

  /// Starts a backup. With the default `clock_offset`, all files seem to be old enough to trust their timestamps.
  void begin(std::time_t clock_offset = 10, std::string tag = "boot") {
    capture.reset();
    run.reset();
    files.uploaded_bytes = 0;
    run = std::make_unique<storage::restic::fixture::backup_run>(files, top);
    const auto count = [this](std::int64_t bytes) { read_bytes = bytes; };
    const auto now = [clock_offset] { return std::time(nullptr) + clock_offset; };
    capture = std::make_unique<volume_capture>(run->destination, run->staging, run->table.section("v"),
                                               capture_options{volume, top, std::move(tag), 8 << 20, count, now});
  }

  /// Makes sure that the next change gets another change time than the previous one.
  static void await_next_timestamp() {
    timespec start{}, now{};
    ::clock_gettime(CLOCK_REALTIME, &start);
    do
      ::clock_gettime(CLOCK_REALTIME_COARSE, &now);
    while (std::tie(now.tv_sec, now.tv_nsec) <= std::tie(start.tv_sec, start.tv_nsec));
  }

  std::string commit() { return capture->commit({++seconds, 0}).id; }

  std::string back_up() {
    begin();
    capture->prepare(new_chunks::upload);
    capture->record(true);
    await_next_timestamp();
    return commit();
  }

  void restic(const text::command_line& arguments) const {
    for (const auto& [name, content] : files.files) {
      const auto path = top / "repository" / (name.starts_with("data/") ? name.substr(0, 7) + name.substr(4) : name);
      std::filesystem::create_directories(path.parent_path());
      if (!std::filesystem::exists(path)) file_tree::put(path, content);
    }
    net::process::command command{.argv = {"restic", "--no-cache", "--no-lock"}};
    command.argv.append(arguments);
    command.env = {"RESTIC_PASSWORD=secret", "RESTIC_REPOSITORY=" + (top / "repository").string()};
    const auto result = net::process::run(command);
    EXPECT_TRUE(result.ok()) << result.out << result.err;
  }

  description restore(const std::string& snapshot) const {
    const auto target = top / snapshot;
    restic({"restore", "--verify", "--target", target.string(), snapshot});
    auto restored = file_tree::describe(target / "data");
    std::filesystem::remove_all(target);
    return restored;
  }

  storage::engine::test::scratch directory;
  std::filesystem::path top = directory.path(), volume = top / "volume";
  storage::restic::fixture::memory_backend files;
  std::unique_ptr<storage::restic::fixture::backup_run> run;
  std::unique_ptr<volume_capture> capture;
  std::int64_t read_bytes = 0, seconds = 0;
};

TEST_F(volume_capture_test, restic_restores_all_metadata_from_both_formats) {
  std::filesystem::create_directories(volume / "dir/empty");
  file_tree::put(volume / "dir/\xff\n \"\\größe", "data");
  file_tree::put(volume / "sparse", "end", 20 << 20);
  file_tree::put(volume / "empty", "");
  std::filesystem::create_hard_link(volume / "dir/\xff\n \"\\größe", volume / "link");
  std::filesystem::create_symlink("/etc", volume / "symlink");
  ASSERT_EQ(::mkfifo((volume / "fifo").c_str(), 0640), 0);
  EXPECT_TRUE(::lchown((volume / "link").c_str(), 123, 456) == 0 || ::geteuid() != 0);
  EXPECT_TRUE(::setxattr((volume / "dir").c_str(), "user.note", "kept", 4, 0) == 0 || errno == ENOTSUP);
  std::filesystem::permissions(volume / "link", std::filesystem::perms(06751));
  std::filesystem::permissions(volume, std::filesystem::perms(01770));
  for (int i = 0; i < 1500; ++i) // Their tree has several frames.
    file_tree::put(volume / "dir" / std::to_string(i), "");
  for (const int version : {1, 2}) {
    files = storage::restic::fixture::memory_backend(version);
    std::filesystem::remove_all(top / "repository");
    EXPECT_EQ(restore(back_up()), file_tree::describe(volume)) << version;
    restic({"check", "--read-data"});
  }
}

TEST_F(volume_capture_test, a_snapshot_has_the_state_at_its_freeze_whatever_changes_before_and_after) {
  // Each seed continues with the files and the repository of the previous one.
  random_json::for_seeds(6, [&](std::mt19937_64& seeded) {
    std::mt19937 random(seeded());
    const auto change = [&] {
      await_next_timestamp();
      for (int i = 0; i < 6; ++i)
        file_tree::change_randomly(volume, random);
      // restic restores hard links only between regular files.
      for (const auto& each : std::filesystem::recursive_directory_iterator(volume))
        if (each.is_symlink() && file_tree::status_of(each).st_nlink > 1) std::filesystem::remove(each);
    };
    begin(random() % 3 == 0 ? 0 : 10);
    change();
    capture->prepare(new_chunks::upload);
    change();
    capture->prepare(new_chunks::stage);
    change();
    capture->record(true);
    const auto frozen = file_tree::describe(volume);
    change();
    EXPECT_EQ(restore(commit()), frozen);
  });
  restic({"check", "--read-data"});
}

TEST_F(volume_capture_test, the_cost_follows_the_change) {
  for (unsigned i = 0; i < 100; ++i)
    file_tree::put(volume / std::to_string(i), storage::restic::fixture::random_bytes(50'000, i));
  if (const auto file = net::owned::open_tree(volume).child("0");
      !net::owned::tree_entry{file.reopen(O_RDONLY)}.settle(file.status(), std::time(nullptr) + 10))
    GTEST_SKIP() << "the timestamps of this file system do not show every change";
  back_up();
  file_tree::put(volume / "7", "changed");
  begin();
  capture->prepare(new_chunks::upload);
  EXPECT_EQ(read_bytes, 50'000);
  capture->record(true);
  EXPECT_EQ(read_bytes, 0);
  commit();
  EXPECT_LT(files.uploaded_bytes, 70'000U);

  begin(10, "another boot");
  capture->prepare(new_chunks::upload);
  EXPECT_EQ(read_bytes, 100 * 50'000);
  EXPECT_EQ(files.uploaded_bytes, 0U);
}

TEST_F(volume_capture_test, a_busy_file_is_uploaded_once) {
  begin(0);
  for (const auto handling : {new_chunks::upload, new_chunks::stage}) {
    file_tree::put(volume / "database", storage::restic::fixture::random_bytes(100'000, ++seconds));
    capture->prepare(handling);
  }
  file_tree::put(volume / "database", storage::restic::fixture::random_bytes(100'000, 0));
  capture->record(true);
  EXPECT_EQ(files.uploaded_bytes, 0U);
  commit();
  EXPECT_LT(files.uploaded_bytes, 110'000U);
}

TEST_F(volume_capture_test, finds_changes_that_keep_the_modification_time) {
  file_tree::put(volume / "mapped", std::string(4096, 'a'));
  file_tree::put(volume / "backdated", "first");
  const net::process::fd file(::open((volume / "mapped").c_str(), O_RDWR));
  auto* page = static_cast<char*>(::mmap(nullptr, 4096, PROT_WRITE, MAP_SHARED, file.number(), 0));
  page[0] = 'b';
  back_up();
  page[1] = 'c';
  const auto modified = std::filesystem::last_write_time(volume / "backdated");
  file_tree::put(volume / "backdated", "other");
  std::filesystem::last_write_time(volume / "backdated", modified);
  begin();
  capture->record(true);
  const auto second = commit();
  EXPECT_EQ(restore(second), file_tree::describe(volume));
  page[2] = 'd'; // The page is still dirty, so this changes no timestamp.
  const auto third = back_up();
  EXPECT_EQ(restore(third), file_tree::describe(volume));
  ::munmap(page, 4096);
}

TEST_F(volume_capture_test, a_change_during_the_freeze_is_an_error) {
  file_tree::put(volume / "file", "first");
  begin();
  const auto write_once_read = [&](std::int64_t bytes) {
    if (bytes > 0) file_tree::put(volume / "file", "longer than before");
  };
  volume_capture disturbed(run->destination, run->staging, run->table.section("w"),
                           {volume, top, "boot", 8 << 20, write_once_read});
  EXPECT_THROW(disturbed.record(true), std::runtime_error);
}

TEST_F(volume_capture_test, a_corrupt_tree_does_not_affect_the_next_snapshot) {
  file_tree::put(volume / "file", "data");
  back_up();
  const auto largest = std::ranges::max_element(
      files.files, {}, [](const auto& each) { return each.first.starts_with("data/") ? each.second.size() : 0; });
  std::ranges::fill(largest->second, '\0');
  back_up();
  EXPECT_EQ(files.list("data").size(), 3U);
}

} // namespace
} // namespace troupe::actors::kubelet
