#include "net/nftables/client.hpp"
#include "net/process/process.hpp"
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

    const auto flushed = generation();
    ASSERT_TRUE(c.update("add table ip t"));
    ASSERT_TRUE(c.update("add chain ip t a"));
    EXPECT_EQ(generation(), flushed);
    ASSERT_TRUE(process::run({.argv = {"nft", "add table ip foreign"}}).ok());
    ASSERT_TRUE(c.update("add chain ip t b"));
    EXPECT_NE(generation(), flushed);
  }).join();
}

} // namespace
} // namespace troupe::net::nftables
