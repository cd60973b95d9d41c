#include "net/nftables/firewall.hpp"
#include <fstream>
#include <gtest/gtest.h>
#include <sched.h>
#include <thread>

namespace troupe::net::nftables {
namespace {

TEST(bridge_filter, advice_names_the_command_and_why_it_failed) {
  auto text =
      bridge_filter_advice("modprobe: FATAL: Module br_netfilter not found in directory /lib/modules/6.1\nmore");
  EXPECT_NE(text.find("'modprobe br_netfilter'"), std::string::npos) << text;
  EXPECT_TRUE(text.ends_with("(modprobe: FATAL: Module br_netfilter not found in directory /lib/modules/6.1)")) << text;
  EXPECT_FALSE(bridge_filter_advice("").ends_with(")"));
}

TEST(bridge_filter, packets_between_ports_of_a_bridge_pass_the_filter) {
  std::thread([] {
    const std::string path = "/proc/sys/net/bridge/bridge-nf-call-iptables";
    if (::unshare(CLONE_NEWNET) != 0 || !std::ifstream(path)) GTEST_SKIP() << "needs root and the module br_netfilter";
    std::ofstream(path) << "0" << std::flush;
    EXPECT_EQ(filter_bridges(), "");
    std::string now;
    std::ifstream(path) >> now;
    EXPECT_EQ(now, "1");
  }).join();
}

} // namespace
} // namespace troupe::net::nftables
