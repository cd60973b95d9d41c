#include "firewalls.hpp"
#include "net/firewall/firewall.hpp"
#include "tests/support/nftables.hpp"
#include <gmock/gmock.h>

namespace troupe::net::firewall {
namespace {

using namespace tests;
using testing::HasSubstr, testing::IsEmpty, testing::Not;

report check_host(edit_scope scope, const cluster_traffic& traffic = usual_traffic) {
  return reconciler(scope).run("x", traffic).value();
}

/// Runs the commands that the messages suggest.
void follow_advice(const report& advice) {
  for (const auto& message : advice.blocked) {
    const auto begin = message.find("run '") + 5;
    script_output(message.substr(begin, message.find('\'', begin) - begin));
  }
}

constexpr const char* own_rules = R"(table inet own {
  chain input { type filter hook input priority 0; policy drop; ct state vmap { established : accept }; }
  chain forward { type filter hook forward priority 0; ct state established accept; reject; }
}
)";

TEST(firewall, ufw_is_opened_after_its_own_rules_and_restored) {
  in_scratch_network([] {
    EXPECT_FALSE(check_host(edit_scope::recognized).changed) << "there is no filter";
    run_nft(ufw_table);
    const auto before = listed_ruleset();
    const auto first = check_host(edit_scope::recognized);
    EXPECT_TRUE(first.changed);
    EXPECT_THAT(first.blocked, IsEmpty());
    EXPECT_THAT(listed_ruleset(), HasSubstr("jump ufw-track-input\n\t\tip saddr 10.244.0.0/16 ip daddr 10.96.0.0/16 "
                                            "counter packets 0 bytes 0 accept comment \"troupe-x\"\n\t\tip saddr "
                                            "10.244.0.0/16 tcp dport 6443 counter"));
    EXPECT_FALSE(check_host(edit_scope::recognized).changed);
    EXPECT_TRUE(withdraw("y", usual_traffic));
    EXPECT_NE(listed_ruleset(), before) << "another instance leaves our rules alone";
    EXPECT_TRUE(withdraw("x", usual_traffic));
    EXPECT_EQ(listed_ruleset(), before);
  });
}

TEST(firewall, a_reloaded_filter_is_opened_again) {
  in_scratch_network([] {
    reconciler running(edit_scope::recognized);
    const auto changes = [&] { return running.run("x", usual_traffic)->changed; };
    for (int reloads = 0; reloads < 2; ++reloads) {
      run_nft(std::string("flush ruleset\n") + ufw_table);
      EXPECT_TRUE(changes());
      EXPECT_FALSE(changes());
      EXPECT_FALSE(changes());
    }
  });
}

TEST(firewall, the_scope_none_removes_our_rules_and_advises_in_terms_of_ufw) {
  in_scratch_network([] {
    run_nft(ufw_table);
    const auto before = listed_ruleset();
    check_host(edit_scope::recognized);
    const auto blocked = check_host(edit_scope::none).blocked;
    EXPECT_EQ(listed_ruleset(), before);
    ASSERT_EQ(blocked.size(), 2U);
    EXPECT_THAT(blocked[0], HasSubstr("run 'ufw route allow from 10.244.0.0/16 to any && ufw route allow from any to"));
  });
}

TEST(firewall, an_unknown_filter_is_only_reported_and_the_advice_ends_the_alarm) {
  const std::string closed =
      " -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT; $P -P INPUT DROP; $P -A FORWARD -j REJECT";
  for (const std::string program : {"nft", "iptables-nft", "iptables-legacy"})
    in_scratch_network([&] {
      program == "nft" ? run_nft(own_rules) : script_output(fmt::format("P={}; $P{}", program, closed));
      const auto first = check_host(edit_scope::recognized);
      EXPECT_FALSE(first.changed) << program;
      EXPECT_EQ(first.blocked.size(), 2U) << program;
      follow_advice(first);
      EXPECT_THAT(check_host(edit_scope::recognized).blocked, IsEmpty()) << program;
    });
}

TEST(firewall, the_alarm_ends_whichever_way_the_administrator_opens_the_filter) {
  for (const std::string fix :
       {R"(insert rule inet own $C iifname "tr-*" accept; insert rule inet own $C oifname br0 accept)",
        "insert rule inet own $C ip saddr @trusted accept; insert rule inet own $C ct status dnat accept",
        "insert rule inet own $C meta l4proto { tcp, udp } th dport 1-49999 accept"})
    in_scratch_network([&] {
      run_nft(std::string(own_rules) +
              "add set inet own trusted { type ipv4_addr; flags interval; elements = { 10.0.0.0/8 }; }\n");
      for (const std::string chain : {"input", "forward"})
        run_nft(std::regex_replace(std::regex_replace(fix, std::regex("\\$C"), chain), std::regex("br0"), "tr-x") +
                "\n");
      EXPECT_THAT(check_host(edit_scope::recognized).blocked, IsEmpty()) << fix;
    });
}

TEST(firewall, the_responses_of_pods_to_probes_must_reach_the_host) {
  in_scratch_network([] {
    run_nft("table inet vpn { chain input { type filter hook input priority 0; policy drop; }; }\n");
    const auto advice = check_host(edit_scope::recognized);
    EXPECT_THAT(advice.blocked, testing::ElementsAre(HasSubstr("ip saddr 10.244.0.0/16 ct state established accept")));
    follow_advice(advice);
    EXPECT_THAT(check_host(edit_scope::recognized).blocked, IsEmpty());
  });
}

TEST(firewall, an_open_port_53_does_not_reach_the_cluster_dns) {
  in_scratch_network([] {
    run_nft(std::string(own_rules) +
            "add rule inet own input meta l4proto { tcp, udp } th dport { 53, 6443 } accept\n");
    EXPECT_THAT(check_host(edit_scope::recognized).blocked, testing::Contains(HasSubstr("daddr 10.96.0.0/16 accept'")));
  });
}

TEST(firewall, the_scope_all_opens_every_filter_in_front_of_its_final_reject) {
  in_scratch_network([] {
    run_nft(own_rules);
    script_output("iptables-legacy -A INPUT -m state --state ESTABLISHED -j ACCEPT; "
                  "iptables-legacy -A INPUT -s 192.0.2.7 -j DROP; iptables-legacy -A INPUT -j REJECT");
    const auto rules = [] { return listed_ruleset() + script_output("iptables-legacy -S"); };
    const auto before = rules();
    EXPECT_THAT(check_host(edit_scope::all).blocked, IsEmpty());
    EXPECT_THAT(rules(), HasSubstr("accept comment \"troupe-x\"\n\t\treject"));
    EXPECT_THAT(rules(), HasSubstr("-j DROP\n-A INPUT -s 10.244.0.0/16 -d 10.96.0.0/16"));
    EXPECT_FALSE(check_host(edit_scope::all).changed);
    EXPECT_TRUE(withdraw("x", usual_traffic));
    EXPECT_EQ(rules(), before);
  });
}

TEST(firewall, docker_is_opened_for_forwarding_only_and_iptables_understands_the_rules) {
  in_scratch_network([] {
    script_output("iptables-nft -N DOCKER-USER; iptables-nft -A FORWARD -j DOCKER-USER; iptables-nft -P FORWARD DROP; "
                  "iptables-nft -P INPUT DROP");
    const auto blocked = check_host(edit_scope::recognized).blocked;
    ASSERT_EQ(blocked.size(), 1U);
    EXPECT_THAT(blocked[0], HasSubstr("&& iptables -I INPUT -s 10.244.0.0/16 -d 10.96.0.0/16 -j ACCEPT"));
    EXPECT_THAT(script_output("iptables-nft -S FORWARD"),
                HasSubstr("-s 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT"));
    script_output("iptables-nft-save | iptables-nft-restore");
    EXPECT_FALSE(check_host(edit_scope::recognized).changed) << "the rules are still ours after a save and a restore";
  });
}

TEST(firewall, a_kill_switch_is_not_edited_and_its_advice_keeps_pods_inside) {
  in_scratch_network([] {
    run_nft(R"(table inet killswitch {
      chain output { type filter hook output priority 0; policy drop; oifname { "lo", "wg0" } accept; }
      chain forward { type filter hook forward priority 0; policy drop; oifname "wg0" accept; }
    }
    )");
    const auto advice = check_host(edit_scope::recognized);
    EXPECT_THAT(run_nft("list table inet killswitch\n"), Not(HasSubstr("10.244")));
    ASSERT_EQ(advice.blocked.size(), 2U);
    EXPECT_EQ(advice.blocked[0],
              "the chain forward of the table inet killswitch blocks pod traffic: run 'nft insert rule "
              "inet killswitch forward ip saddr 10.244.0.0/16 ip daddr 10.244.0.0/16 accept'");
    follow_advice(advice);
    EXPECT_THAT(check_host(edit_scope::recognized).blocked, IsEmpty());
    run_nft("add rule inet killswitch output ip daddr 192.0.2.0/24 accept\n");
    EXPECT_THAT(check_host(edit_scope::recognized).blocked,
                testing::ElementsAre(HasSubstr("ip saddr 10.244.0.0/16 ct status dnat ct state established accept'")))
        << "node ports are expected to work once the host may respond to its subnet";
    run_nft("delete table inet killswitch\n");
    check_host(edit_scope::recognized);
    EXPECT_EQ(listed_ruleset(), "") << "the copy of the output chain goes with it";
  });
}

TEST(firewall, an_outgoing_rule_that_cannot_be_copied_is_reported) {
  for (const std::string rules : {"meta length 100 drop", "meta length 100 accept; drop", "meta mark 7 drop",
                                  "ip daddr . meta length vmap { 1.1.1.1 . 100 : drop }"})
    in_scratch_network([&] {
      run_nft("table ip t { chain out { type filter hook output priority 0; " + rules + "; }; }\n");
      EXPECT_THAT(check_host(edit_scope::recognized).not_applied,
                  testing::ElementsAre(HasSubstr("in the chain out of the table ip t does not apply")))
          << rules;
    });
}

TEST(firewall, every_legacy_table_restricts_pods_but_a_dormant_table_does_not) {
  in_scratch_network([] {
    run_nft("table ip t { flags dormant; chain out { type filter hook output priority 0; policy drop; }; }\n");
    const auto dormant = check_host(edit_scope::all);
    EXPECT_TRUE(!dormant.changed && dormant.blocked.empty());
    script_output("iptables-legacy -t mangle -A OUTPUT -d 203.0.113.9 -j DROP");
    check_host(edit_scope::all);
    EXPECT_THAT(run_nft("list table inet troupe-x-egress\n"), HasSubstr("ip daddr 203.0.113.9 drop"));
  });
}

TEST(firewall, a_concatenation_that_opens_other_ports_hides_no_alarm) {
  in_scratch_network([] {
    run_nft(std::string(own_rules) +
            "add rule inet own input meta l4proto . th dport { tcp . 22, udp . 500 } accept\n");
    EXPECT_EQ(check_host(edit_scope::recognized).blocked.size(), 2U);
  });
}

TEST(firewall, the_copy_loses_an_exception_when_that_expires) {
  in_scratch_network([] {
    run_nft("table ip t { set ok { type ipv4_addr; flags timeout; elements = { 203.0.113.9 timeout 1s }; }\n"
            "chain out { type filter hook output priority 0; ip daddr != @ok drop; }; }\n");
    reconciler running(edit_scope::recognized);
    const auto has_exception = [&] {
      EXPECT_TRUE(running.run("x", usual_traffic));
      return run_nft("list table inet troupe-x-egress\n").find("203.0.113.9") != std::string::npos;
    };
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (has_exception())
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
  });
}

} // namespace
} // namespace troupe::net::firewall
