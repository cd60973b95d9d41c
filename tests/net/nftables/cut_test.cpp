#include "net/nftables/cut.hpp"
#include "net/nftables/client.hpp"
#include <gtest/gtest.h>
#include <sched.h>
#include <thread>

namespace troupe::net::nftables {
namespace {

using namespace std::chrono_literals;

TEST(cut, is_lost_both_ways_or_one) {
  auto both = cut("a", 1, {"10.0.0.2", "10.244.1.0/24"}, ways::both, 5s);
  EXPECT_NE(both.find("elements = { 10.0.0.2 timeout 5000ms, 10.244.1.0/24 timeout 5000ms }"), both.npos) << both;
  EXPECT_NE(both.find("ip saddr @gone_ip drop"), both.npos);
  EXPECT_EQ(cut("a", 1, {"10.0.0.2"}, ways::out, 5s).find("ip saddr"), std::string::npos);
}

TEST(cut, may_be_of_a_share_of_the_packets) {
  auto some = cut("a", 1, {"10.0.0.2"}, ways::both, 5s, 20);
  EXPECT_NE(some.find("ip saddr @gone_ip numgen random mod 100 < 20 drop"), some.npos) << some;
  EXPECT_EQ(some.find("@gone_ip drop"), some.npos) << some;
}

TEST(cut, only_the_instances_own_are_mended) {
  EXPECT_EQ(mend_all("a", "table inet troupe-a-cut-3\ntable inet troupe-ab-cut-1\ntable ip troupe-a-pods\n"
                          "table inet filter\ntable inet troupe-a-cut-12"),
            mend("a", 3) + mend("a", 12));
  EXPECT_EQ(mend_all("a", ""), "");
}

TEST(cut, is_taken_by_the_kernel_which_ends_it) {
  std::thread([] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: makes a network namespace";
    client c;
    for (int twice = 0; twice < 2; ++twice) {
      auto made = c.run(cut("a", 7, {"10.0.0.2", "10.244.1.0/24"}, ways::both, 90s));
      ASSERT_TRUE(made) << made.error();
      made = c.run(cut("a", 8, {"10.0.0.2", "fd00::/64"}, ways::both, 90s, 20));
      ASSERT_TRUE(made) << made.error();
    }
    auto listed = *c.run("list set inet troupe-a-cut-7 gone_ip");
    EXPECT_NE(listed.find("10.0.0.2 timeout 1m30s expires"), listed.npos) << listed;
    ASSERT_TRUE(c.run(mend_all("a", *c.run("list tables"))));
    EXPECT_EQ(*c.run("list tables"), "");
  }).join();
}

} // namespace
} // namespace troupe::net::nftables
