#include "actors/runtime/embedded/device_filter.hpp"
#include "net/process/process.hpp"
#include <filesystem>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

TEST(device_filter, denies_one_device_with_cgroup_v2) {
  namespace fs = std::filesystem;
  const fs::path top = fs::exists("/sys/fs/cgroup/cgroup.controllers") ? "/sys/fs/cgroup" : "/sys/fs/cgroup/unified";
  if (::geteuid() != 0 || !fs::exists(top / "cgroup.controllers")) GTEST_SKIP() << "needs root and cgroup v2";
  const auto cgroup = (top / ("troupe-device-test-" + std::to_string(::getpid()))).string();
  fs::create_directory(cgroup);
  const auto can_open = [&](const std::string& device) {
    return net::process::run({.argv = {"sh", "-c", R"(echo $$ >"$0/cgroup.procs" && true <"$1")", cgroup, device}})
        .ok();
  };
  EXPECT_TRUE(can_open("/dev/zero"));
  EXPECT_TRUE(deny_character_device(cgroup, 1, 5));
  EXPECT_FALSE(can_open("/dev/zero"));
  EXPECT_TRUE(deny_character_device(cgroup, 5, 3)) << "a second filter is added to the first";
  EXPECT_FALSE(can_open("/dev/zero"));
  EXPECT_TRUE(can_open("/dev/null"));
  fs::remove(cgroup);
}

} // namespace
} // namespace troupe::actors::runtime
