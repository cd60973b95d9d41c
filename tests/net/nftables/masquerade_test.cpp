#include "net/nftables/masquerade.hpp"
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

TEST(masquerade, spares_the_whole_cluster_and_groups) {
  const auto script = masquerade("a-b", "br0", "10.244.1.0/24", {"10.244.0.0/16", "10.96.0.0/16"});
  EXPECT_EQ(script.substr(0, script.find("  chain tunnel_input")),
            "add table ip troupe-a-b-pods\ndelete table ip troupe-a-b-pods\n"
            "table ip troupe-a-b-pods {\n"
            "  set inside { type ipv4_addr; flags interval; auto-merge; elements = { 10.244.1.0/24, 10.244.0.0/16, "
            "10.96.0.0/16 }; }\n"
            "  chain post {\n    type nat hook postrouting priority srcnat;\n"
            "    ip saddr 10.244.1.0/24 ip daddr != @inside ip daddr != 224.0.0.0/4 masquerade\n  }\n");
}

TEST(masquerade, names_each_range_once) {
  EXPECT_NE(masquerade("a", "br0", "10.244.0.0/16", {"10.244.0.0/16"}).find("elements = { 10.244.0.0/16 };"),
            std::string::npos);
}

TEST(masquerade, a_table_without_the_tunnel_guard_is_replaced) {
  const auto script = masquerade("a", "br0", "10.244.1.0/24", {"10.244.0.0/16"});
  EXPECT_TRUE(has_masquerade(script, "a", text::ip_family::ipv4));
  EXPECT_FALSE(has_masquerade(script.substr(0, script.find("  chain tunnel_input")), "a", text::ip_family::ipv4));
}

TEST(masquerade, is_removed_whether_it_is_there_or_not) {
  EXPECT_EQ(no_masquerade("a", "10.244.0.0/16"), "add table ip troupe-a-pods\ndelete table ip troupe-a-pods\n");
}

} // namespace
} // namespace troupe::net::nftables
