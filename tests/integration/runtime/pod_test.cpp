#include "machine_fixture.hpp"
#include "net/netlink/link.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include <filesystem>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

struct pod_test : machine_fixture {};

TEST_F(pod_test, a_container_runs_writes_its_log_and_leaves_its_exit_code) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  ASSERT_TRUE(s);
  ASSERT_EQ(s->ips.size(), 1u);
  auto begin = std::chrono::steady_clock::now();
  auto id = start(s->id, container("a", {"sh", "-c", "echo hello; echo oops >&2; hostname; exit 7"}));
  auto took = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begin);
  RecordProperty("start_ms", static_cast<int>(took.count()));
  auto end = wait_for_exit(id);
  EXPECT_EQ(end.exit_code, 7);
  EXPECT_EQ(end.reason, "Error");
  auto log = log_of("a");
  EXPECT_NE(log.find(" stdout F hello\n"), std::string::npos) << log;
  EXPECT_NE(log.find(" stderr F oops\n"), std::string::npos) << log;
  EXPECT_NE(log.find(" stdout F p1\n"), std::string::npos) << log;
  tell(runtime.pods, remove_atom::value, sandbox_id{s->id});
}

TEST_F(pod_test, a_directory_gives_its_devices_but_not_its_links_or_files) {
  const auto devices = directory + "/snd";
  shell(
      fmt::format("mkdir -p {0}/sub && cd {0} && mknod sub/card c 1 5 && ln -s sub/card link && touch file", devices));
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto c = container("a", {"sh", "-ec", "cd /dev/given; test -c sub/card; test ! -e link; test ! -e file"});
  c.devices.push_back({devices, "/dev/given", "rw"});
  EXPECT_EQ(wait_for_exit(start(s->id, c)).exit_code, 0);
}

TEST_F(pod_test, a_container_that_eats_too_much_memory_is_reported_as_killed_for_it) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto c = container("a", {"sh", "-c", "x=x; while :; do x=$x$x; done"});
  c.limits.memory_limit_bytes = 16 * 1024 * 1024;
  ::unlink("oom");
  auto end = wait_for_exit(start(s->id, c));
  EXPECT_EQ(end.exit_code, 137);
  EXPECT_EQ(end.reason, "OOMKilled");
  EXPECT_NE(::access("oom", F_OK), 0) << "conmon leaves its mark with the container, not where we are";
}

TEST_F(pod_test, a_stop_sends_the_signal_and_kills_after_the_grace_period) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto polite = start(s->id, container("a", {"sh", "-c", "trap 'exit 3' TERM; while :; do sleep 0.05; done"}));
  EXPECT_TRUE(eventually([&] { return ask<exec_result>(runtime.pods, exec_atom::value, container_id{polite},
    std::vector<std::string>{"sh", "-c", "grep -q '^SigCgt:.*4...$' /proc/1/status"}, 20000u).exit_code == 0; }));
  tell(runtime.pods, stop_atom::value, container_id{polite}, 50u);
  EXPECT_EQ(status(polite).exit_code, 3);
  auto stubborn = start(s->id, container("b", {"sleep", "1000"}));
  auto begin = std::chrono::steady_clock::now();
  tell(runtime.pods, stop_atom::value, container_id{stubborn}, 1u);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, 900ms);
  EXPECT_EQ(status(stubborn).exit_code, 137);
}

TEST_F(pod_test, a_start_returns_after_the_command_has_replaced_the_runtime) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  for (const auto* name : {"a", "b", "c"}) {
    auto c = container(name, {"sleep", "1000"});
    c.limits.cpu_quota_us = 5'000; // Throttling widens the gap between `runc start` and the exec.
    const auto pid = status(start(s->id, c)).pid;
    EXPECT_EQ(std::filesystem::read_symlink(fmt::format("/proc/{}/exe", pid)).filename(), "busybox");
  }
}

TEST_F(pod_test, a_missing_program_is_a_start_error_with_the_runtimes_words) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto id = ask<container_id>(runtime.pods, create_atom::value, sandbox_id{s->id}, share(container("a", {"/nosuch"})));
  auto why = failure(runtime.pods, start_atom::value, id);
  EXPECT_NE(why.find("exec: \"/nosuch\": stat /nosuch: no such file or directory"), std::string::npos) << why;
  auto now = status(id.value);
  EXPECT_EQ(now.state, container_state::exited);
  EXPECT_EQ(now.reason, "StartError");
  EXPECT_EQ(now.exit_code, 128);
}

TEST_F(pod_test, the_containers_of_a_pod_share_the_network_and_reach_other_pods) {
  auto one = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto two = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p2")));
  start(one->id, container("a", {"sh", "-c", "while :; do echo pong | nc -l -p 80; done"}));
  auto script = "until nc 127.0.0.1 80 < /dev/null | grep -q pong; do sleep 0.05; done; cat /etc/resolv.conf";
  EXPECT_EQ(wait_for_exit(start(one->id, container("b", {"sh", "-c", script}))).exit_code, 0);
  EXPECT_NE(log_of("b").find("nameserver 10.96.0.10"), std::string::npos);
  auto far = "until nc " + one->ips.at(0) + " 80 < /dev/null | grep -q pong; do sleep 0.05; done";
  EXPECT_EQ(wait_for_exit(start(two->id, container("c", {"sh", "-c", far}))).exit_code, 0);
}

TEST_F(pod_test, what_a_pod_sends_fits_into_the_tunnel_to_other_nodes) {
  auto tunnel = policies::network::overlay_name(config.instance);
  auto made = net::netlink::make_vxlan(tunnel, {0xfffffe, 18'472, 0}, {2, 0, 0, 0, 0, 1}, 1400);
  ASSERT_TRUE(made) << made.error();
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto id = start(s->id, container("a", {"cat", "/sys/class/net/eth0/mtu"}));
  EXPECT_EQ(wait_for_exit(id).exit_code, 0);
  EXPECT_NE(log_of("a").find(" stdout F 1400\n"), std::string::npos) << log_of("a");
  EXPECT_TRUE(net::netlink::remove_link(tunnel));
}

TEST_F(pod_test, user_environment_mounts_limits_and_message_are_as_configured) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  shell("mkdir -p " + directory + "/v && echo content > " + directory + "/v/f && touch " + directory +
        "/message && chmod 666 " + directory + "/message");
  auto c = container("a", {"sh", "-c",
    "id -u; id -g; echo $GREETING; cat /mnt/f; touch /mnt/x 2>&1; touch /x 2>&1; echo -n bye > /dev/termination-log; "
    "cat /sys/fs/cgroup/memory/memory.limit_in_bytes; exit 1"});
  c.env = {{"GREETING", "hi"}};
  c.mounts = {{directory + "/v", "/mnt", true}, {directory + "/message", "/dev/termination-log"}};
  c.termination_message = directory + "/message";
  c.secure.run_as_user = 1000;
  c.secure.read_only_root = true;
  c.limits.memory_limit_bytes = 64 * 1024 * 1024;
  auto end = wait_for_exit(start(s->id, c));
  EXPECT_EQ(end.message, "bye");
  auto log = log_of("a");
  for (auto* line : {"F 1000\n", "F hi\n", "F content\n", "F touch: /mnt/x: Read-only file system\n",
                     "F touch: /x: Read-only file system\n", "F 67108864\n"})
    EXPECT_NE(log.find(line), std::string::npos) << line << "\n" << log;
}

TEST_F(pod_test, a_host_port_reaches_the_container_and_is_given_back) {
  auto with_port = pod("p1");
  with_port.ports = {{.container_port = 80, .host_port = 28471}};
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(with_port));
  ASSERT_TRUE(s);
  start(s->id, container("a", {"sh", "-c", "while :; do echo pong | nc -l -p 80; done"}));
  EXPECT_EQ(
      shell("for i in $(seq 1000); do busybox nc 127.0.0.1 28471 < /dev/null | grep pong && exit; sleep 0.05; done"),
      "pong\n");
  // Somebody flushes the packet filter; here only what is this sandbox's.
  auto count = fmt::format("iptables -t nat -S | grep -c '{}' || true", s->id);
  auto before = shell(count);
  ASSERT_NE(before, "0\n");
  shell(fmt::format("iptables -t nat -S | grep '{}' | sed 's/^-A/iptables -t nat -D/' | sh -e", s->id));
  EXPECT_TRUE(eventually([&] { return shell(count) == before; }));
  tell(runtime.pods, remove_atom::value, sandbox_id{s->id});
  EXPECT_EQ(shell("iptables-save -t nat | grep -c 28471 || true"), "0\n");
}

/// How long it takes is in the test's properties: a bound would judge the machine.
TEST_F(pod_test, many_pods_run_beside_each_other) {
  using clock = std::chrono::steady_clock;
  std::vector<int> sandbox_ms, start_ms;
  for (int i = 0; i < 15; ++i) {
    auto begin = clock::now();
    auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p" + std::to_string(i))));
    auto made = clock::now();
    start(s->id, container("c" + std::to_string(i), {"sleep", "1000"}));
    auto ms = [](auto d) { return static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(d).count()); };
    sandbox_ms.push_back(ms(made - begin));
    start_ms.push_back(ms(clock::now() - made));
  }
  auto all = ask<shared<inventory>>(runtime.pods, list_atom::value);
  EXPECT_EQ(std::count_if(all->containers.begin(), all->containers.end(),
                          [](auto& c) { return c.state == container_state::running; }),
            15);
  std::sort(sandbox_ms.begin(), sandbox_ms.end());
  std::sort(start_ms.begin(), start_ms.end());
  RecordProperty("sandbox_p50_ms", sandbox_ms[7]);
  RecordProperty("start_p50_ms", start_ms[7]);
}

TEST_F(pod_test, usage_is_read_from_the_control_groups) {
  auto s = ask<shared<sandbox_status>>(runtime.pods, run_atom::value, share(pod("p1")));
  auto id = start(s->id, container("a", {"sh", "-c", "while :; do :; done"}));
  EXPECT_TRUE(eventually([&] {
    auto all = ask<shared<std::vector<container_usage>>>(runtime.pods, stats_atom::value, detail::all);
    return std::any_of(all->begin(), all->end(),
                       [&](auto& u) { return u.id == id && u.now.cpu_ns > 1'000'000 && u.now.working_set_bytes > 0; });
  }));
}

} // namespace
} // namespace troupe::actors::runtime
