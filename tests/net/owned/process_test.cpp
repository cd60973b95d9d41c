#include "net/owned/process.hpp"
#include <csignal>
#include <gtest/gtest.h>

namespace troupe::net::owned {
namespace {

using namespace std::chrono_literals;

struct owned_process : testing::Test {
  std::string seconds = "600." + std::to_string(::getpid());
  net::process::child sleeper = net::process::start({.argv = {"sleep", seconds}}).value();

  /// Stops the child with SIGTERM unless an earlier signal has ended it; returns the signal that did.
  int fatal_signal() {
    signal_child(sleeper, SIGTERM);
    return net::process::reap(sleeper) - 128;
  }
};

TEST_F(owned_process, needs_a_positive_pid_and_a_proof) {
  for (std::int64_t pid : {std::int64_t{0}, std::int64_t{-1}, (std::int64_t{1} << 32) + sleeper.pid})
    EXPECT_FALSE(process::verified(pid, [] { return true; })) << pid;
  EXPECT_FALSE(process::verified(sleeper.pid, [] { return false; }));
  auto found = process::verified(sleeper.pid, [] { return true; });
  ASSERT_TRUE(found);
  EXPECT_FALSE(found.value().wait(0ms));
  EXPECT_TRUE(found.value().signal(SIGKILL));
  EXPECT_TRUE(found.value().wait(60s));
  EXPECT_EQ(fatal_signal(), SIGKILL);
  EXPECT_FALSE(found.value().signal(0));
}

TEST_F(owned_process, a_child_is_signalled_only_until_it_is_reaped) {
  for (int pid : {-1, 0, ::getpid()})
    EXPECT_FALSE(signal_child({.pid = pid}, 0)) << pid;
  EXPECT_EQ(fatal_signal(), SIGTERM);
  EXPECT_FALSE(signal_child(sleeper, 0));
}

TEST_F(owned_process, a_pid_that_leaves_the_list_is_spared) {
  std::vector<int> listed{sleeper.pid};
  EXPECT_TRUE(kill_all([&] { return std::exchange(listed, {}); }, 60s));
  EXPECT_EQ(fatal_signal(), SIGTERM);
}

TEST_F(owned_process, processes_are_found_by_command_line_and_killed) {
  const auto line = std::string("sleep") + '\0' + seconds + '\0';
  auto list = [&] { return find_processes([&](const std::string& arguments) { return arguments == line; }); };
  // The kernel fills in the command line shortly after the parent continues.
  for (auto end = std::chrono::steady_clock::now() + 60s; list().empty() && std::chrono::steady_clock::now() < end;) {
  }
  EXPECT_EQ(list(), std::vector{sleeper.pid});
  EXPECT_TRUE(kill_all(list, 60s));
  EXPECT_EQ(fatal_signal(), SIGKILL);
}

} // namespace
} // namespace troupe::net::owned
