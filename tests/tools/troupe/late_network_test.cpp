#include "tools/troupe/late_network.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/restart.hpp"
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

TEST(late_network, the_same_start_is_repeated_without_its_waiting_starter) {
  using namespace std::string_literals;
  using words = std::vector<std::string>;
  EXPECT_EQ(arguments_to_start_again("troupe\0up\0--data-dir\0/d\0--ready-fd\0005\0"s),
            (words{"troupe", "up", "--data-dir", "/d"}));
  EXPECT_EQ(arguments_to_start_again("troupe\0node\0--join\0xxx\0--ready-fd\0005\0--runtime\0hollow\0"s),
            (words{"troupe", "node", "--runtime", "hollow"}));
}

TEST(late_network, an_address_that_was_asked_for_is_not_replaced) {
  start_settings s;
  actors::cluster::cluster_config c;
  c.node_ip = s.cluster.node_ip = no_address;
  EXPECT_FALSE(late_network(s, c).came());
  s.cluster.node_ip.clear();
  EXPECT_EQ(late_network(s, c).came(), host_address() != no_address);
  c.node_ip = "192.0.2.1";
  EXPECT_FALSE(late_network(s, c).came());
}

} // namespace
} // namespace troupe::tools
