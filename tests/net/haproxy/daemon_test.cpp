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

} // namespace
} // namespace troupe::net::haproxy
