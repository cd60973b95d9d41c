#include "policies/cluster/member_search.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(member_search, an_announcement_is_valid_only_in_its_cluster) {
  const auto prefix = announcement_prefix("one");
  const auto datagram = encode_announcement(prefix, {7, "2001:db8::7", 7000});
  const auto announced = read_announcement(prefix, datagram, "2001:db8::1").value();
  EXPECT_EQ(announced.node, 7U);
  EXPECT_EQ(announced.port, 7000);
  EXPECT_EQ(announced.address, "2001:db8::7");
  EXPECT_FALSE(read_announcement(announcement_prefix("one", 7), datagram, "2001:db8::1")) << "a restored copy";
  EXPECT_FALSE(read_announcement(announcement_prefix("two"), datagram, "2001:db8::1"));
}

TEST(member_search, a_removed_or_demoted_node_is_not_a_new_server) {
  node_record known;
  known.place(components_of_roles(false, true));
  EXPECT_TRUE(may_be_new_server(nullptr));
  EXPECT_TRUE(may_be_new_server(&known));
  auto demoted = known;
  demoted.place(components_of_roles(true, true));
  demoted.place(components_of_roles(false, true));
  EXPECT_FALSE(may_be_new_server(&demoted));
  known.removed = true;
  EXPECT_FALSE(may_be_new_server(&known));
}

TEST(member_search, invalid_announcements_are_rejected) {
  const auto prefix = announcement_prefix("one");
  for (const auto* rest : {"", "7", "7x 192.0.2.7", "99999999999999999999 192.0.2.7", "7 host", "7 127.0.0.1",
                           "7 0.0.0.0", "7 239.1.1.1", "7 169.254.1.1", "7 2001:db8::7"})
    EXPECT_FALSE(read_announcement(prefix, prefix + rest, "192.0.2.1")) << rest;
}

TEST(member_search, suggestions_are_bounded_and_alternate_with_the_recorded_address) {
  node_record moved;
  moved.address = "192.0.2.1";
  moved.link_port = 6440;
  dial_order attempts;
  for (int i = 10; i < 20; ++i)
    attempts.suggest(moved, "192.0.2." + std::to_string(i));
  for (const auto* address : {"192.0.2.1", "192.0.2.16", "192.0.2.1", "192.0.2.17"})
    EXPECT_EQ(attempts.next(moved, {}), address);
  const std::set<std::string> taken{"192.0.2.1:6440", "192.0.2.18:6440", "192.0.2.19:7000"};
  EXPECT_EQ(attempts.next(moved, taken), "192.0.2.19");
  EXPECT_EQ(attempts.next(moved, taken), "");
}

TEST(member_search, an_endpoint_has_a_host_of_either_family) {
  EXPECT_EQ(host_of_endpoint("192.0.2.1:6440"), "192.0.2.1");
  EXPECT_EQ(host_of_endpoint("[2001:db8::1]:6440"), "2001:db8::1");
}

} // namespace
} // namespace troupe::policies::cluster
