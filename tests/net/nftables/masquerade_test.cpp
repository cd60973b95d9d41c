#include "net/nftables/masquerade.hpp"
#include "tests/support/nftables.hpp"

namespace troupe::net::nftables {
namespace {

TEST(masquerade, spares_the_whole_cluster_and_groups) {
  const auto script = to_text(masquerade("a-b", "br0", "10.244.1.0/24", {"10.244.0.0/16", "10.96.0.0/16"}));
  EXPECT_NE(script.find("inside { 10.96.0.0/16, 10.244.0.0/16 }"), std::string::npos) << script;
  EXPECT_NE(script.find("add rule ip troupe-a-b-pods post ip saddr 10.244.1.0/24 ip daddr != @inside ip daddr != "
                        "224.0.0.0/4 masquerade\n"),
            std::string::npos)
      << script;
}

TEST(masquerade, a_flushed_table_or_one_without_the_tunnel_guard_is_replaced) {
  tests::in_scratch_network([] {
    for (const std::string harm : {"flush chain ip troupe-a-pods tunnel_forward", "flush table ip troupe-a-pods"}) {
      tests::expect_commit(masquerade("a", "br0", "10.244.1.0/24", {"10.244.0.0/16"}));
      EXPECT_EQ(has_masquerade("a", "10.244.1.0/24"), true);
      tests::run_nft(harm + "\n");
      EXPECT_EQ(has_masquerade("a", "10.244.1.0/24"), false) << harm;
    }
  });
}

TEST(masquerade, is_removed_whether_it_is_there_or_not) {
  EXPECT_EQ(to_text(no_masquerade("a", "10.244.0.0/16")),
            "add table ip troupe-a-pods\ndelete table ip troupe-a-pods\n");
}

} // namespace
} // namespace troupe::net::nftables
