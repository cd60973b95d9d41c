#include "actors/process/data_disk.hpp"
#include "actors/process/saved_store.hpp"
#include "policies/framework/command_error.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "tests/tools/store/scratch.hpp"
#include <fstream>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <thread>

namespace troupe::actors::cluster {
namespace {

namespace fs = std::filesystem;

struct store_directories_test : testing::Test {
  /// Runs `body` in a private mount namespace in which "store" is a disk of 1 MiB and 256 inodes.
  void with_mounted_store(const std::function<void()>& body) const {
    fs::create_directory(dir / "store");
    bool mounted = false;
    std::thread([&] {
      mounted = ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                ::mount("tmpfs", (dir / "store").c_str(), "tmpfs", 0, "size=1m,nr_inodes=256") == 0;
      if (!mounted) return;
      EXPECT_NO_THROW(body());
    }).join();
    if (!mounted) GTEST_SKIP() << "needs the privilege to mount";
  }

  void install(const std::string& content) const {
    fs::create_directories(dir / "restoring/store/state");
    tools::store::test::write(dir / "restoring/store/FORMAT", "format");
    tools::store::test::write(dir / "restoring/store/state/data", content);
    move_stores(dir / "restoring", dir.path);
  }

  tools::store::test::scratch dir;
};

TEST_F(store_directories_test, a_store_on_its_own_disk_is_replaced_and_kept) {
  with_mounted_store([&] {
    fs::create_directory(dir / "store/lost+found");
    EXPECT_EQ(set_stores_aside(dir.path, 0), "");
    install("old");
    const auto aside = set_stores_aside(dir.path, 0);
    install("new");
    EXPECT_EQ(tools::store::test::read(aside + "/store/state/data"), "old");
    EXPECT_EQ(tools::store::test::read(aside + "/store/FORMAT"), "format");
    EXPECT_EQ(tools::store::test::read(dir / "store/state/data"), "new");
    EXPECT_TRUE(fs::exists(dir / "store/lost+found"));
  });
}

TEST_F(store_directories_test, an_interrupted_copy_is_not_a_valid_store_and_can_be_repeated) {
  with_mounted_store([&] {
    EXPECT_THROW(install(std::string(2 << 20, 'x')), command_error);
    EXPECT_FALSE(fs::exists(dir / "store/FORMAT"));
    set_stores_aside(dir.path, 0);
    install("new");
    EXPECT_EQ(tools::store::test::read(dir / "store/state/data"), "new");
  });
}

TEST_F(store_directories_test, the_probe_reads_the_space_of_a_mounted_store) {
  with_mounted_store([&] { EXPECT_EQ(unwrap(probe_data_disk(dir.path)).store_available, 1U << 20); });
}

TEST_F(store_directories_test, a_disk_without_free_inodes_is_full_but_the_store_can_create_a_file) {
  with_mounted_store([&] {
    using storage::engine::disk_level;
    const auto disk = dir / "store";
    const auto create_file = [&disk](const std::string& name) { return std::ofstream(disk + "/" + name).is_open(); };
    ASSERT_TRUE(create_file("FORMAT"));
    storage::engine::disk_reserve reserve(disk);
    EXPECT_EQ(reserve.refresh(), disk_level::ample);
    EXPECT_GT(unwrap(probe_data_disk(disk)).available, 0U);
    for (int count = 0; create_file(std::to_string(count)); ++count)
      ASSERT_LT(count, 256);
    EXPECT_EQ(unwrap(probe_data_disk(disk)).available, 0U);
    EXPECT_EQ(reserve.refresh(), disk_level::low);
    EXPECT_TRUE(storage::engine::release_from_reserve(0));
    EXPECT_TRUE(create_file("journal"));
  });
}

} // namespace
} // namespace troupe::actors::cluster
