#include "firewalls.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/firewall.hpp"
#include "net/process/process.hpp"
#include <gtest/gtest.h>
#include <sched.h>
#include <thread>

namespace troupe::net::nftables {
namespace {

void in_scratch_network(const std::function<void()>& work) {
  std::thread([&] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: makes a network namespace";
    work();
  }).join();
}

bool changed(const passage& p, firewall_memory memory = {}) {
  auto done = open_firewall("x", p, memory);
  EXPECT_TRUE(done) << done.error();
  if (!done) return false;
  EXPECT_EQ(done->closed, std::vector<std::string>{});
  return done->changed;
}

TEST(firewall, rules_come_and_go_in_filters_of_nftables_without_touching_others) {
  in_scratch_network([] {
    EXPECT_FALSE(changed(usual_pods)) << "there is no filter";
    client c;
    for (auto* table : {ufw_table, firewalld_table}) {
      auto made = c.run(table);
      ASSERT_TRUE(made) << made.error();
    }
    auto before = c.run("list ruleset");
    EXPECT_TRUE(changed(usual_pods));
    auto with = c.run("list ruleset");
    EXPECT_FALSE(changed(usual_pods)) << "all is there: " << *with;
    EXPECT_EQ(c.run("list ruleset"), with);
    EXPECT_TRUE(changed({}));
    EXPECT_EQ(c.run("list ruleset"), before);
  });
}

TEST(firewall, a_flushed_filter_is_seen_by_who_remembers_it) {
  in_scratch_network([] {
    client c;
    firewall_memory memory;
    auto look = [&] { return open_firewall("x", usual_pods, memory)->changed; };
    ASSERT_TRUE(c.run(ufw_table));
    EXPECT_TRUE(look());
    EXPECT_FALSE(look());
    EXPECT_FALSE(look());
    ASSERT_TRUE(c.run("flush chain ip filter FORWARD"));
    EXPECT_TRUE(look());
    EXPECT_FALSE(look());
  });
}

TEST(firewall, rules_of_iptables_legacy_are_noticed) {
  if (process::find_program("iptables-legacy").empty()) GTEST_SKIP() << "needs iptables-legacy";
  in_scratch_network([] {
    auto legacy = [](std::vector<std::string> words) {
      words.insert(words.begin(), "iptables-legacy");
      return process::run({.argv = process::command_line::trusted(words)});
    };
    if (!legacy({"-A", "INPUT", "-j", "REJECT"}).ok()) GTEST_SKIP() << "needs a kernel with ip_tables";
    legacy({"-P", "FORWARD", "DROP"});
    auto before = legacy({"-S"}).out;
    EXPECT_TRUE(changed(usual_pods));
    auto with = legacy({"-S"}).out;
    EXPECT_LT(with.find("-A INPUT -s 10.244.0.0/16 -d 10.96.0.0/16"), with.find("-j REJECT")) << with;
    EXPECT_FALSE(changed(usual_pods)) << with;
    EXPECT_TRUE(changed({}));
    EXPECT_EQ(legacy({"-S"}).out, before);
  });
}

TEST(firewall, advice_is_a_command_where_there_is_one) {
  auto text = firewall_advice("inet", "firewalld", "Error: Operation not permitted", usual_pods);
  EXPECT_NE(text.find("'firewall-cmd --permanent --zone=trusted --add-source=10.244.0.0/16 && firewall-cmd --reload'"),
            std::string::npos)
      << text;
  EXPECT_NE(firewall_advice("inet", "own", "Error: busy\nadd rule", usual_pods).find("\"inet own\""),
            std::string::npos);
}

} // namespace
} // namespace troupe::net::nftables
