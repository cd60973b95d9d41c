#include "actors/process/data_dir_lock.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"
#include <fcntl.h>
#include <future>
#include <gtest/gtest.h>
#include <sys/file.h>

namespace troupe::actors::cluster {
namespace {

TEST(data_dir_lock, a_status_check_does_not_look_like_a_running_node) {
  const machine host;
  const auto& directory = host.config.data_dir;
  ASSERT_TRUE(data_dir_lock::take(directory).has_value());
  const net::process::fd check(::open((directory + "/lock").c_str(), O_RDONLY | O_CLOEXEC));
  ASSERT_EQ(::flock(check.number(), LOCK_SH), 0);
  auto starting = std::async(std::launch::async, [&] { return data_dir_lock::take(directory); });
  EXPECT_EQ(starting.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  ::flock(check.number(), LOCK_UN);
  const auto lock = starting.get();
  EXPECT_TRUE(lock.has_value());
  EXPECT_FALSE(data_dir_lock::take(directory).has_value());
}

TEST(data_dir_lock, a_wait_without_a_watch_neither_spins_nor_lasts_until_the_timeout) {
  const machine host;
  int checks = 0;
  const auto start = std::chrono::steady_clock::now();
  const auto is_done = [&checks] { return ++checks == 5; };
  EXPECT_TRUE(await_lock_file(host.config.data_dir + "/missing", std::chrono::seconds(10), is_done));
  EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(20));
}

TEST(data_dir_lock, other_users_cannot_open_it) {
  const machine host;
  const auto file = host.config.data_dir + "/lock";
  ASSERT_TRUE(data_dir_lock::take(host.config.data_dir).has_value());
  std::filesystem::permissions(file, std::filesystem::perms(0644)); // As earlier releases left it
  ASSERT_TRUE(data_dir_lock::take(host.config.data_dir).has_value());
  EXPECT_EQ(std::filesystem::status(file).permissions(), std::filesystem::perms(0600));
}

} // namespace
} // namespace troupe::actors::cluster
