#include "net/netlink/bridge_filter.hpp"
#include "net/netlink/link.hpp"
#include <fstream>
#include <gtest/gtest.h>
#include <sched.h>
#include <thread>

namespace troupe::net::netlink {
namespace {

TEST(bridge_filter, advice_names_the_command_and_why_it_failed) {
  auto text =
      bridge_filter_advice("modprobe: FATAL: Module br_netfilter not found in directory /lib/modules/6.1\nmore");
  EXPECT_NE(text.find("'modprobe br_netfilter'"), std::string::npos) << text;
  EXPECT_TRUE(text.ends_with("(modprobe: FATAL: Module br_netfilter not found in directory /lib/modules/6.1)")) << text;
  EXPECT_FALSE(bridge_filter_advice("").ends_with(")"));
}

TEST(bridge_filter, one_bridge_is_filtered_without_the_sysctl_for_all) {
  std::thread([] {
    const std::string path = "/proc/sys/net/bridge/bridge-nf-call-iptables";
    if (::unshare(CLONE_NEWNET) != 0 || !std::ifstream(path)) GTEST_SKIP() << "needs root and the module br_netfilter";
    std::ofstream(path) << "0" << std::flush;
    const auto sysctl = [&] { return std::ifstream(path).get(); };
    const auto is_filtered = [](const std::string& name) { return find_link(name).value().value().is_filtered_bridge; };
    EXPECT_TRUE(filter_bridge("absent"));
    for (const auto* name : {"pods", "guests"})
      ASSERT_TRUE(make_bridge(name, {}, 1500));
    EXPECT_TRUE(load_bridge_filter());
    EXPECT_TRUE(filter_bridge("pods"));
    EXPECT_TRUE(is_filtered("pods"));
    EXPECT_FALSE(is_filtered("guests"));
    EXPECT_EQ(sysctl(), '0');
    EXPECT_TRUE(filter_all_bridges());
    EXPECT_EQ(sysctl(), '1');
  }).join();
}

} // namespace
} // namespace troupe::net::netlink
