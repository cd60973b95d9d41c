#include "net/lan/presence.hpp"
#include <gtest/gtest.h>

namespace troupe::net::lan {
namespace {

address four(std::array<std::uint8_t, 4> bytes) { return mapped_ipv4(bytes); }

TEST(interfaces_test, that_of_the_addresses_network_goes_before_that_of_the_node) {
  const auto node = four({10, 0, 0, 5}), mask = four({255, 255, 255, 0});
  const std::vector<interface> all{{1, {}, {{node, mask}}}, {2, {}, {{four({192, 0, 2, 5}), mask}}}};
  EXPECT_EQ(interface_for(all, four({192, 0, 2, 200}), node)->index, 2u);
  EXPECT_EQ(interface_for(all, four({198, 51, 100, 1}), node)->index, 1u);
  EXPECT_EQ(interface_for(all, four({198, 51, 100, 1}), four({127, 0, 0, 1})), nullptr);
}

} // namespace
} // namespace troupe::net::lan
