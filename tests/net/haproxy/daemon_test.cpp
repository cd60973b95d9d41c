#include "net/haproxy/daemon.hpp"
#include <gtest/gtest.h>

namespace troupe::net::haproxy {
namespace {

// The end-to-end tests have the real program.
TEST(haproxy_daemon, a_missing_program_is_told_with_its_package) {
  daemon proxy({.directory = testing::TempDir() + "no-proxy-here"}, "no-such-haproxy");
  auto result = proxy.serve({}, {});
  EXPECT_FALSE(result.running);
  EXPECT_EQ(result.reason, "ProxyNotInstalled");
  EXPECT_NE(result.error.find("apt-get install haproxy"), std::string::npos);
  EXPECT_FALSE(proxy.is_serving());
}

TEST(haproxy_daemon, surplus_processes_are_the_old_ones_with_the_fewest_connections) {
  std::vector<proxy_process> all;
  for (int pid = 1; pid <= 11; ++pid)
    all.push_back({pid, static_cast<std::uint64_t>(pid), pid == 3 ? 10U : 20U});
  EXPECT_TRUE(surplus_processes(all).empty());
  all.push_back({12, 12, 0});
  all.push_back({13, 13, 0});
  EXPECT_EQ(surplus_processes(all), (std::vector{1, 3}));
}

} // namespace
} // namespace troupe::net::haproxy
