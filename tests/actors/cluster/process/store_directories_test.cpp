#include "actors/cluster/process/saved_store.hpp"
#include "policies/framework/command_error.hpp"
#include "tests/tools/store/scratch.hpp"
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <thread>

namespace troupe::actors::cluster {
namespace {

namespace fs = std::filesystem;

struct store_directories_test : testing::Test {
  /// Runs `body` in a private mount namespace in which "store" is a disk of 1 MiB.
  void with_mounted_store(const std::function<void()>& body) const {
    fs::create_directory(dir / "store");
    bool mounted = false;
    std::thread([&] {
      mounted = ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                ::mount("tmpfs", (dir / "store").c_str(), "tmpfs", 0, "size=1m") == 0;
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

} // namespace
} // namespace troupe::actors::cluster
