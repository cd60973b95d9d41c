#include "firewalls.hpp"
#include "net/firewall/egress.hpp"
#include "net/firewall/legacy_reader.hpp"
#include "net/firewall/nftables_reader.hpp"
#include "tests/support/nftables.hpp"
#include <gmock/gmock.h>
#include <random>

namespace troupe::net::firewall {
namespace {

using namespace tests;

/// Returns the rules that the copy of the chain has, in the syntax of nft.
std::string copied_rules(const filter& table) {
  std::string out;
  for (const auto& each : plan_egress("x", {table}, usual_traffic).commands.commands) {
    const auto* added = std::get_if<nftables::add_rule>(&each.change);
    if (added == nullptr || added->chain.ends_with("_entry") || added->chain.ends_with("_hook")) continue;
    const auto line = to_text(each);
    out += line.substr(line.find(added->chain) + added->chain.size() + 1);
  }
  return out;
}

TEST(readers, iptables_rules_mean_the_same_with_both_back_ends) {
  const std::pair<std::string, const char*> rows[] = {
      {"-d 192.168.0.0/16", "ip daddr 192.168.0.0/16 drop"},
      {"! -d 10.1.2.0/23", "ip daddr != 10.1.2.0/23 drop"},
      {"-o tun+", "oifname \"tun*\" drop"},
      {"! -o wg0 -m mark ! --mark 51820 -m addrtype ! --dst-type LOCAL",
       "oifname != \"wg0\" meta mark != 0xca6c fib daddr type != local drop"},
      {"-m mark --mark 1/3", "meta mark and 0x3 == 0x1 drop"},
      {"-p udp --dport 53", "meta l4proto udp th dport 53 drop"},
      {"-p tcp --dport 1000:2000", "meta l4proto tcp th dport 1000-2000 drop"},
      {"-p tcp -m multiport --dports 25,6881:6889", "meta l4proto tcp th dport { 25, 6881-6889 } drop"},
      {"-p udp --sport 67 --dport 68", "meta l4proto udp th sport 67 th dport 68 drop"},
      {"-p tcp --syn", "meta l4proto tcp tcp flags and 23 == 2 drop"},
      {"-m state --state NEW,INVALID", "ct state invalid,new drop"},
      {"-m conntrack --ctstate DNAT", "ct status dnat drop"},
      {"-m owner ! --uid-owner 1000 -m comment --comment 'a \" -j b'", "drop"},
      {"-m owner --uid-owner 1000", ""},
      {"-m pkttype --pkt-type broadcast", ""},
      {"-m length --length 100", ""},
  };
  in_scratch_network([&] {
    for (const auto& [options, expected] : rows) {
      script_output("for p in iptables-nft iptables-legacy; do $p -F; $p -A OUTPUT " + options + " -j REJECT; done");
      EXPECT_EQ(copied_rules(read_filter({nftables::table_family::ip, "filter"}).value()), expected) << options;
      EXPECT_EQ(copied_rules(parse_legacy_filter(ip_family::ipv4, script_output("iptables-legacy -S"))), expected)
          << options;
    }
  });
}

TEST(readers, nftables_rules_are_copied_with_their_sets) {
  const std::pair<std::string, const char*> rows[] = {
      {"ip daddr @lan", "ip daddr { 10.0.0.0/8, 192.168.1.5-192.168.1.9, 240.0.0.0/4 } drop"},
      {"ip daddr != { 1.1.1.1, 8.8.8.8 }", "ip daddr != { 1.1.1.1, 8.8.8.8 } drop"},
      {"ip daddr @nothing", ""},
      {"ip6 daddr fd00::/8", ""},
      {"udp sport 67 udp dport 68", "meta l4proto udp th sport 67 th dport 68 drop"},
      {"ip saddr 1.1.1.1 ip daddr 8.8.8.0/24", "ip saddr 1.1.1.1 ip daddr 8.8.8.0/24 drop"},
      {"oif != lo", "oifname != \"lo\" drop"},
      {"oifname { eth0, wlan0 }", "oifname { \"eth0\", \"wlan0\" } drop"},
      {"tcp dport > 1023", "meta l4proto tcp th dport != 0-1023 drop"},
      {"meta mark >= 5 meta mark <= 9", "meta mark 0x5-0xffffffff meta mark 0x0-0x9 drop"},
      {"ip protocol icmp icmp type echo-request", "meta l4proto 1 th sport 2048-2303 drop"},
      {"ct state { new, invalid }", "ct state { 1, 8 } drop"},
      {"meta protocol ip limit rate 5/second log prefix \"x\" counter", "drop"},
      {"limit rate over 5/second", ""},
      {"ip daddr . tcp dport { 1.1.1.1 . 53 }", "meta l4proto tcp ip daddr 1.1.1.1 th dport 53 drop"},
      // With `meta l4proto` in this place, nft 1.0.6 emits a byte swap that recent kernels reject.
      {"oifname . ip protocol . th dport { eth0 . udp . 10-20 }",
       "oifname \"eth0\" meta l4proto udp th dport 10-20 drop"},
      {"ip daddr . udp dport vmap { 1.1.1.1 . 53 : accept };",
       "meta l4proto udp ip daddr 1.1.1.1 th dport 53 acceptdrop"},
      {"rt type 0", ""},
  };
  in_scratch_network([&] {
    for (const auto& [conditions, expected] : rows) {
      run_nft("flush ruleset\ntable inet t { set lan { type ipv4_addr; flags interval; elements = { 10.0.0.0/8, "
              "192.168.1.5-192.168.1.9, 240.0.0.0/4 }; }\nset nothing { type ipv4_addr; }\n"
              "chain out { type filter hook output priority 0; " +
              conditions + " reject; }\n}\n");
      const auto table = read_filter({nftables::table_family::inet, "t"}).value();
      EXPECT_EQ(copied_rules(table), expected) << conditions;
      if (const auto copy = plan_egress("x", {table}, usual_traffic).commands; !copy.empty())
        expect_same_as_nft({copy});
    }
  });
}

TEST(readers, a_firewall_without_outgoing_restrictions_needs_no_copy) {
  in_scratch_network([] {
    run_nft(std::string(ufw_table) + firewalld_table);
    const auto plan = plan_egress("x",
                                  {read_filter({nftables::table_family::ip, "filter"}).value(),
                                   read_filter({nftables::table_family::inet, "firewalld"}).value()},
                                  usual_traffic);
    EXPECT_TRUE(plan.commands.empty());
    EXPECT_TRUE(plan.skipped.empty());
  });
}

TEST(readers, shuffled_options_keep_the_numbers_of_the_rules) {
  const std::array words{"-s",          "-o",          "!",      "-p", "tcp",  "--dports",  "9:1,",        "--mark",
                         "0x/",         "--tcp-flags", "\"",     "\\", "+",    "--comment", "10.0.0.0/33", "--ctstate",
                         "--icmp-type", "-g",          "OUTPUT", "-j", "DROP", ""};
  std::mt19937 random(1); // NOLINT(bugprone-random-generator-seed,cert-msc32-c,cert-msc51-cpp): The test is repeatable.
  for (int round = 0; round < 2000; ++round) {
    std::string listing = "-P OUTPUT ACCEPT\n-A OUTPUT";
    for (auto count = random() % 8; count > 0; --count)
      listing.append(" ").append(words.at(random() % words.size()));
    const auto table = parse_legacy_filter(ip_family::ipv4, listing + "\n-A OUTPUT -j DROP\n");
    ASSERT_EQ(table.chains.at("OUTPUT").rules.back().place, 2U) << listing;
    ASSERT_FALSE(plan_egress("x", {table}, usual_traffic).commands.empty()) << listing;
  }
}

} // namespace
} // namespace troupe::net::firewall
