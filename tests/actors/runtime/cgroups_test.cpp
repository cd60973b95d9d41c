#include "actors/runtime/embedded/cgroups.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sstream>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

namespace fs = std::filesystem;

/// A directory that looks like /sys/fs/cgroup.
struct cgroups_test : testing::Test {
  fs::path mount = fs::temp_directory_path() / ("cgroups-test-" + std::to_string(::getpid()));
  void TearDown() override { fs::remove_all(mount); }
  void put(const std::string& path, const std::string& text) {
    fs::create_directories((mount / path).parent_path());
    std::ofstream(mount / path) << text;
  }
  std::string get(const std::string& path) {
    std::ifstream in(mount / path);
    std::ostringstream out;
    out << in.rdbuf();
    return out.str();
  }
};

TEST_F(cgroups_test, version_1_is_read_from_its_hierarchies) {
  put("pids/p/c/pids.current", "5\n");
  put("cpuacct/p/c/cpuacct.usage", "123456789\n");
  put("memory/p/c/memory.usage_in_bytes", "10000\n");
  put("memory/p/c/memory.stat", "cache 1\ntotal_inactive_file 4000\ntotal_rss 3000\n");
  put("memory/p/c/memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n");
  cgroups c(mount.string());
  EXPECT_EQ(c.version(), policies::oci::cgroup_version::v1);
  auto u = c.read("/p/c");
  EXPECT_EQ(u.cpu_ns, 123456789u);
  EXPECT_EQ(u.memory_bytes, 10000u);
  EXPECT_EQ(u.working_set_bytes, 6000u);
  EXPECT_EQ(u.rss_bytes, 3000u);
  EXPECT_EQ(u.processes, 5u);
  EXPECT_EQ(c.oom_kills("/p/c"), 2u);
  EXPECT_EQ(c.read("/none").cpu_ns, 0u);
}

TEST_F(cgroups_test, only_cgroups_below_the_root_of_the_instance_can_be_named) {
  put("pids/cgroup.procs", "1\n2\n");
  put("pids/kubepods-a/pod1/cgroup.procs", "10\n11\n");
  put("pids/kubepods-a/pod1/nested/cgroup.procs", "12\n");
  fs::create_directories(mount / "pids/kubepods-ab/pod1");
  cgroups c(mount.string());
  for (auto* path : {"", "/", "//", "/kubepods-a", "/kubepods-a/", "/kubepods-a//", "/kubepods-a/.", "/kubepods-a/..",
                     "/kubepods-a/pod1/../..", "/kubepods-ab/pod1", "kubepods-a/pod1"}) {
    const owned_cgroup group("a", path);
    EXPECT_FALSE(group) << path;
    EXPECT_FALSE(group.child("pod1")) << path;
    EXPECT_EQ(c.processes(group), std::vector<int>{}) << path;
    (void)c.remove(group);
    EXPECT_TRUE(fs::exists(mount / "pids/kubepods-ab/pod1")) << path;
  }
  EXPECT_FALSE(owned_cgroup::root_of("a/.."));
  EXPECT_TRUE(owned_cgroup("a", "/kubepods_a.slice/kubepods_a-pod1.slice"));
  EXPECT_FALSE(owned_cgroup("a", "/kubepods_a.slice/../system.slice"));
  EXPECT_FALSE(owned_cgroup("a", "/kubepods.slice/kubepods-pod1.slice"));
  const auto pids = c.processes({"a", "/kubepods-a/pod1"});
  EXPECT_EQ(std::set<int>(pids.begin(), pids.end()), (std::set<int>{10, 11, 12}));
  EXPECT_EQ(c.children(owned_cgroup::root_of("a")), std::set<std::string>{"pod1"});
}

TEST_F(cgroups_test, version_2_is_read_from_its_one_tree) {
  put("cgroup.controllers", "cpu memory pids");
  put("p/c/pids.current", "5\n");
  put("kubepods-a/c/cgroup.procs", "10\n");
  put("p/c/cpu.stat", "usage_usec 123\nuser_usec 1\n");
  put("p/c/memory.current", "10000\n");
  put("p/c/memory.stat", "anon 3000\ninactive_file 4000\n");
  put("p/c/memory.events", "low 0\noom 1\noom_kill 1\n");
  cgroups c(mount.string());
  EXPECT_EQ(c.version(), policies::oci::cgroup_version::v2);
  auto u = c.read("/p/c");
  EXPECT_EQ(u.cpu_ns, 123000u);
  EXPECT_EQ(u.working_set_bytes, 6000u);
  EXPECT_EQ(u.rss_bytes, 3000u);
  EXPECT_EQ(u.processes, 5u);
  EXPECT_EQ(c.oom_kills("/p/c"), 1u);
  EXPECT_EQ(c.processes({"a", "/kubepods-a/c"}), std::vector<int>{10});
}

TEST_F(cgroups_test, a_group_is_made_in_every_hierarchy_and_its_limits_written) {
  for (auto* h : {"cpu", "memory", "pids"}) fs::create_directories(mount / h);
  put("memory/p/pod1/memory.limit_in_bytes", "");
  cgroups c(mount.string());
  EXPECT_TRUE(c.make("/p/pod1", {.memory_limit_bytes = 4096}));
  for (auto* h : {"cpu", "memory", "pids"}) EXPECT_TRUE(fs::is_directory(mount / h / "p/pod1")) << h;
  EXPECT_EQ(get("memory/p/pod1/memory.limit_in_bytes"), "4096");
  EXPECT_FALSE(c.make("/p/pod1", {.cpu_shares = 2})) << "the kernel would have the file";
}

TEST_F(cgroups_test, in_a_container_its_processes_make_room_for_pods) {
  put("cgroup.controllers", "cpuset cpu memory\n");
  put("cgroup.procs", "10\n");
  put("init/cgroup.procs", "");
  cgroups c(mount.string());
  EXPECT_TRUE(c.has_oom_groups());
  EXPECT_FALSE(c.open_top()) << "the kernel would have the file";
  EXPECT_EQ(get("init/cgroup.procs"), "") << "the machine's own top stays as it is";
  put("cgroup.events", "populated 1\n");
  EXPECT_FALSE(c.open_top());
  EXPECT_EQ(get("init/cgroup.procs"), "10");
  put("cgroup.subtree_control", "");
  put("init/cgroup.procs", "");
  EXPECT_TRUE(c.open_top());
  EXPECT_EQ(get("init/cgroup.procs"), "10") << "the kernel would accept +cpu, and make the cgroup threaded";
  EXPECT_EQ(get("cgroup.subtree_control"), "+cpu +memory") << "in one write, and none that is not there";
}

TEST_F(cgroups_test, a_removed_group_takes_its_children_along) {
  for (auto* h : {"cpu", "memory", "systemd"}) fs::create_directories(mount / h / "kubepods-a/pod1/c1");
  fs::create_directories(mount / "cpu/q");
  cgroups c(mount.string());
  EXPECT_TRUE(c.remove(owned_cgroup::root_of("a")).empty());
  for (auto* h : {"cpu", "memory", "systemd"}) EXPECT_FALSE(fs::exists(mount / h / "kubepods-a")) << h;
  EXPECT_TRUE(fs::exists(mount / "cpu/q"));
  EXPECT_TRUE(c.remove(owned_cgroup::root_of("a")).empty()) << "may be repeated";
}

} // namespace
} // namespace troupe::actors::runtime
