#include "net/nftables/cut.hpp"
#include "net/nftables/listing.hpp"
#include "tests/support/nftables.hpp"

namespace troupe::net::nftables {
namespace {

using namespace std::chrono_literals;

TEST(cut, is_lost_both_ways_or_one) {
  auto both = to_text(cut("a", 1, {"10.0.0.2", "10.244.1.0/24"}, ways::both, 5s).value());
  EXPECT_NE(both.find("{ 10.0.0.2 timeout 5s, 10.244.1.0/24 timeout 5s }"), both.npos) << both;
  EXPECT_NE(both.find("ip saddr @gone_ip drop"), both.npos);
  EXPECT_EQ(to_text(cut("a", 1, {"10.0.0.2"}, ways::out, 5s).value()).find("ip saddr"), std::string::npos);
  EXPECT_FALSE(cut("a", 1, {"node-1"}, ways::out, 5s));
}

TEST(cut, may_be_of_a_share_of_the_packets) {
  auto some = to_text(cut("a", 1, {"10.0.0.2"}, ways::both, 5s, 20).value());
  EXPECT_NE(some.find("ip saddr @gone_ip numgen random mod 100 != 20-99 drop"), some.npos) << some;
  EXPECT_EQ(some.find("@gone_ip drop"), some.npos) << some;
}

TEST(cut, only_the_instances_own_are_mended) {
  std::vector<table_id> tables;
  for (const auto* name : {"troupe-a-cut-3", "troupe-ab-cut-1", "troupe-a-pods", "filter", "troupe-a-cut-12"})
    tables.push_back({table_family::inet, name});
  EXPECT_EQ(mend_all("a", tables), mend("a", 3) + mend("a", 12));
  EXPECT_TRUE(mend_all("a", {}).empty());
}

TEST(cut, is_taken_by_the_kernel_which_ends_it) {
  tests::in_scratch_network([] {
    for (int twice = 0; twice < 2; ++twice) {
      tests::expect_commit(cut("a", 7, {"10.0.0.2", "10.244.1.0/24"}, ways::both, 90s).value());
      tests::expect_commit(cut("a", 8, {"10.0.0.2", "fd00::/64"}, ways::both, 90s, 20).value());
    }
    auto listed = tests::run_nft("list set inet troupe-a-cut-7 gone_ip\n");
    EXPECT_NE(listed.find("10.0.0.2 timeout 1m30s expires"), listed.npos) << listed;
    tests::expect_commit(mend_all("a", list_tables().value()));
    EXPECT_EQ(tests::listed_ruleset(), "");
  });
}

} // namespace
} // namespace troupe::net::nftables
