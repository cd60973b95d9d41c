#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/runtime/embedded/user_map.hpp"
#include "actors/runtime/interface/files.hpp"
#include "tests/integration/crash/test_host.hpp"
#include "tests/integration/crash/test_node.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <random>
#include <sys/stat.h>

/// The real runtime is killed at each step of the life of a pod, and loses each of its state files. A sample of the
/// cases runs by default, and all of them with TROUPE_NIGHTLY=1. TROUPE_CRASH_STRIDE=N runs every Nth step.
namespace troupe::crash {
namespace {

bool is_nightly() {
  const char* value = std::getenv("TROUPE_NIGHTLY");
  return value && std::string_view(value) == "1";
}

constexpr const char* host_setup = R"(
cut -d' ' -f1,5 /proc/self/mountinfo >/run/inherited-mounts
ip link set lo up
mkdir -p /run/archives/root/bin /run/archives/root/tmp /run/archives/root/etc && cd /run/archives
cp /bin/busybox root/bin/
for name in sh sleep usleep touch cat stat ip grep; do ln -s busybox root/bin/$name; done
tar -cf busybox.tar -C root .
for pod in victim neighbor; do echo $pod >name; tar -cf $pod.tar name; done
mkdir -p /run/bystander/mount && cd /run/bystander
mount -t tmpfs bystander mount
echo data | tee file >mount/file
ip route add blackhole 198.51.100.0/24
nft 'add table inet bystander; add chain inet bystander kept'
sleep 86399 >/dev/null 2>&1 &
)";

/// Everything that a pod can leak, and the bystanders. A leaked network namespace keeps its veth. The link to the pause
/// binary is left out, because the node replaces it before each use and a kill can leave it missing.
/// Only the content of runc's directory is listed, because a node that prefers crun creates it on first use.
/// Mounts inherited from the machine are left out, because they vanish when another program deletes their mount point.
constexpr const char* host_inventory = R"(
cd /run/node
find . \( -name rootfs -o -name pins -o -path ./run/pause \) -prune -o ! -path ./run/runc -print | sort
cut -d' ' -f1,5 /proc/self/mountinfo | grep -vxFf /run/inherited-mounts | cut -d' ' -f2 | sort
find /sys/fs/cgroup/kubepods-$1 /sys/fs/cgroup/*/kubepods-$1 -type d 2>/dev/null | sort
ps -e -o stat=,pid=,ppid=,comm= | awk -v self=$$ '$1 !~ /^Z/ && $2 != self && $3 != self { print $2, $4 }'
ip -o link | cut -d: -f2
ip route
iptables -w -t nat -S
nft list table inet bystander
cd /run/bystander
stat -c '%n %a %u %g %s' . file mount mount/file
)";

struct runtime_crash : testing::Test {
  const test_pod neighbor{"neighbor", 8080};
  actors::runtime::embedded_config config;
  std::string baseline;
  std::uint32_t neighbor_pid = 0;

  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root: creates namespaces and mounts";
    config.data_dir = "/run/node/data";
    config.run_dir = "/run/node/run";
    config.instance = fmt::format("k{:x}", std::random_device()());
    config.pod_cidr = "10.251.8.0/24";
  }

  /// Runs `body` on a host with bystanders and with a pod that no crash may disturb.
  void with_neighbor(const std::function<void()>& body) {
    on_test_host([&] {
      ::umask(077); // The node runs with this umask.
      run_script(fmt::format("umask 022; mkdir -p {}\n{}", config.data_dir, host_setup));
      try {
        {
          test_node node(config);
          node.load_image(neighbor);
          neighbor_pid = node.run(neighbor);
          node.check(neighbor);
        }
        baseline = inventory();
        body();
      } catch (const std::exception& e) {
        ADD_FAILURE() << e.what();
      }
      EXPECT_EQ(actors::runtime::purge(config, true), std::vector<std::string>{});
      EXPECT_EQ(run_script("cat /run/bystander/file /run/bystander/mount/file"), "data\ndata\n");
    });
  }

  std::string inventory() const { return run_script(fmt::format("set +e -- {}\n{}", config.instance, host_inventory)); }

  /// Restarts the node. If the pod is still wanted, it must run. After its removal nothing of it may remain.
  void restart(const test_pod& pod, bool wanted, bool has_image) {
    try {
      test_node node(config);
      if (wanted) {
        if (!has_image) node.load_image(pod);
        node.run(pod);
        node.check(pod);
      }
      node.remove(pod);
      node.remove_image(pod);
      EXPECT_EQ(node.run(neighbor), neighbor_pid);
    } catch (const std::exception& e) {
      FAIL() << e.what();
    }
    std::string found;
    holds_soon([&] { return (found = inventory()) == baseline; });
    EXPECT_EQ(found, baseline);
  }

  void crash_at_each_step(const test_pod& pod) {
    auto life = [&] {
      test_node node(config);
      node.load_image(pod);
      node.run(pod);
      node.remove(pod);
      node.remove_image(pod);
    };
    const auto steps = kill_at_step(SIZE_MAX, life).value();
    ASSERT_GT(steps, 100u);
    constexpr std::size_t sample = 6;
    const char* chosen = std::getenv("TROUPE_CRASH_STRIDE");
    const std::size_t stride = chosen ? std::max(1ul, std::stoul(chosen)) : is_nightly() ? 1 : steps / sample;
    for (auto step = stride / 2 + 1; step <= steps && !HasFailure(); step += stride)
      for (bool wanted : {true, false}) {
        if (!wanted && !chosen && !is_nightly()) continue;
        SCOPED_TRACE(fmt::format("killed at step {} of {}; the pod is {}", step, steps, wanted ? "wanted" : "deleted"));
        kill_at_step(step, life);
        restart(pod, wanted, false);
      }
    test_node(config).check(neighbor);
  }
};

TEST_F(runtime_crash, a_kill_at_any_step_leaks_nothing_and_harms_no_bystander) {
  with_neighbor([&] { crash_at_each_step({"victim", 8081}); });
}

TEST_F(runtime_crash, the_same_holds_for_a_pod_with_a_user_namespace) {
  if (!is_nightly()) GTEST_SKIP() << "runs with TROUPE_NIGHTLY=1";
  with_neighbor([&] {
    if (actors::runtime::can_map_users(config.data_dir, config.run_dir + "/users"))
      crash_at_each_step({"victim", 8081, 1 << 20});
  });
}

/// These steps are few and fast, so all of them run by default.
TEST_F(runtime_crash, a_kill_leaves_a_pvc_directory_complete_or_absent_and_a_retry_finishes_the_work) {
  namespace files = actors::runtime::files;
  using names = std::vector<std::string>;
  on_test_host([&] {
    ::umask(077);
    const std::string home = "/run/volumes";
    auto create = [&] { actors::kubelet::create_directory_volume(home, "pvc", 1 << 20); };
    auto remove = [&] { actors::kubelet::delete_directory_volume(home, "pvc"); };
    auto mode = [&] {
      struct stat status{};
      return ::stat("/run/volumes/pvc", &status) == 0 ? status.st_mode & 07777 : 0;
    };
    run_script("cd /run; mkdir -p volumes/other bystander; echo data | tee volumes/other/file >bystander/file");
    std::size_t step = 0;
    for (bool finished = false; !finished && !HasFailure();) {
      SCOPED_TRACE(fmt::format("killed at step {} of the creation", ++step));
      for (bool wanted : {true, false}) {
        finished = kill_at_step(step, create).has_value();
        EXPECT_TRUE(mode() == 0 || mode() == 0777) << mode();
        if (wanted) {
          create();
          EXPECT_EQ(mode(), 0777U);
          EXPECT_EQ(files::names(home), (names{"other", "pvc"}));
        }
        remove();
        EXPECT_EQ(files::names(home), names{"other"});
      }
    }
    EXPECT_GT(step, 3U);
    step = 0;
    for (bool finished = false; !finished && !HasFailure();) {
      SCOPED_TRACE(fmt::format("killed at step {} of the deletion", ++step));
      create();
      run_script("cd /run/volumes/pvc; mkdir -p a/b mount; touch a/b/file file; ln -s ../other link\n"
                 "mount --bind /run/bystander mount");
      finished = kill_at_step(step, remove).has_value();
      if (mode() != 0) {
        EXPECT_EQ(files::names(home + "/pvc"), (names{"a", "file", "link", "mount"}));
        EXPECT_TRUE(files::exists(home + "/pvc/a/b/file"));
      }
      remove();
      EXPECT_EQ(files::names(home), names{"other"});
    }
    EXPECT_GT(step, 8U);
    EXPECT_EQ(run_script("cat /run/volumes/other/file /run/bystander/file"), "data\ndata\n");
  });
}

TEST_F(runtime_crash, a_lost_or_truncated_state_file_leaks_nothing_and_harms_no_bystander) {
  // In the patterns, $S and $C are the IDs of the sandbox and the container.
  std::vector<std::string> damages{"truncate -s 9 run/s/$S/state.json", "rm run/c/$C/state.json",
                                   "rm run/*run*/$C/stat*",
                                   "truncate -s 9 run/boot_id data/images/index.json run/ipam/*/10.*"};
  if (is_nightly())
    for (auto* file : {"run/boot_id", "run/s/$S/state.json", "run/s/$S/etc/hostname", "run/s/$S/etc/resolv.conf",
                       "run/c/$C/state.json", "run/c/$C/config.json", "run/c/$C/pid", "run/c/$C/conmon.pid",
                       "run/*run*/$C/stat*", "run/ipam/*/10.*", "run/ipam/*/last_reserved_ip.0",
                       "data/images/index.json", "data/images/index.backup.json"})
      for (auto* command : {"rm", "truncate -s 0", "truncate -s 2"})
        damages.push_back(fmt::format("{} {}", command, file));
  with_neighbor([&] {
    const test_pod victim{"victim", 8081};
    for (auto& damage : damages) {
      SCOPED_TRACE(damage);
      {
        test_node node(config);
        node.load_image(victim);
        node.run(victim);
      }
      run_script(R"(cd /run/node; id() { grep -l '"name":"victim"' run/$1/*/state.json | cut -d/ -f3; }
                    S=$(id s); C=$(id c); )" +
                 damage);
      // The next address allocation restores this file.
      if (damage.ends_with("last_reserved_ip.0")) test_node(config).remove(victim);
      restart(victim, true, true);
      if (HasFailure()) return;
    }
    test_node(config).check(neighbor);
  });
}

} // namespace
} // namespace troupe::crash
