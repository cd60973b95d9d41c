#include "net/nftables/client.hpp"
#include <gtest/gtest.h>
#include <sched.h>
#include <thread>

namespace troupe::net::nftables {
namespace {

TEST(generation, changes_with_the_rules_and_only_then) {
  std::thread([] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: makes a network namespace";
    client c;
    ASSERT_TRUE(c.run("add table ip t"));
    auto one = generation();
    EXPECT_NE(one, 0u);
    ASSERT_TRUE(c.run("list ruleset"));
    EXPECT_EQ(generation(), one);
    ASSERT_TRUE(c.run("flush ruleset"));
    EXPECT_NE(generation(), one);
  }).join();
}

} // namespace
} // namespace troupe::net::nftables
