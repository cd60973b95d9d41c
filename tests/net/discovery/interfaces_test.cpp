#include "net/discovery/multicast.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/link.hpp"
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>
#include <thread>

namespace troupe::net::discovery {
namespace {

TEST(discovery_interfaces, are_those_that_are_up_and_have_an_address_but_not_loopback) {
  std::thread([] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: makes a network namespace";
    ASSERT_TRUE(netlink::set_up("lo"));
    EXPECT_TRUE(multicast_interfaces().empty());
    for (auto name : {"first", "bare", "second"}) ASSERT_TRUE(netlink::make_bridge(name, 1, 1500));
    ASSERT_TRUE(netlink::add_address("second", 0x0af40201, 24));
    ASSERT_TRUE(netlink::add_address("first", 0x0af40101, 24));
    ASSERT_TRUE(netlink::add_address("first", 0x0af40102, 24));
    EXPECT_EQ(multicast_interfaces(), (std::vector{if_nametoindex("first"), if_nametoindex("second")}));
  }).join();
}

TEST(discovery_interfaces, sending_without_a_network_is_not_an_error) {
  std::thread([] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: makes a network namespace";
    boost::asio::io_context context;
    const group down{.port = 0, .interfaces = {if_nametoindex("lo")}};
    auto opened = listener::open(context, down, nullptr);
    ASSERT_TRUE(opened.has_value()) << opened.error();
    EXPECT_TRUE(opened->send("hint").has_value());
  }).join();
}

} // namespace
} // namespace troupe::net::discovery
