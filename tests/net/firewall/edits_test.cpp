#include "firewalls.hpp"
#include "net/firewall/edits.hpp"
#include "net/firewall/legacy_reader.hpp"
#include "net/firewall/nftables_reader.hpp"
#include "net/nftables/syntax.hpp"
#include "tests/support/nftables.hpp"
#include <gmock/gmock.h>

namespace troupe::net::firewall {
namespace {

std::vector<chain_edit> edits_for(const std::string& listing) {
  return plan_edits(parse_legacy_filter(ip_family::ipv4, listing), usual_traffic, edit_scope::all, "troupe-x");
}

TEST(edits, rules_go_in_front_of_what_drops_the_rest) {
  const std::string chains = "-N refusing\n-N leading\n-N sparing\n-N accepting\n-N circle\n"
                             "-A refusing -i eth1 -j ACCEPT\n-A refusing -j DROP\n-A leading -g refusing\n"
                             "-A sparing -i eth1 -j RETURN\n-A sparing -j DROP\n"
                             "-A accepting -j ACCEPT\n-A accepting -j DROP\n-A circle -j circle\n";
  constexpr int open = -1, at_the_end = 0;
  const std::tuple<const char*, const char*, int> rows[] = {
      {"ACCEPT", "-j LOG", open},
      {"DROP", "-s 192.0.2.7/32 -j DROP", at_the_end},
      {"ACCEPT", "-i lo -j ACCEPT\n-A INPUT -j REJECT --reject-with icmp-host-prohibited", 2},
      {"ACCEPT", "-j refusing", 1},
      {"DROP", "-g leading", 1},
      {"ACCEPT", "-j sparing", open},
      {"ACCEPT", "-j accepting", open},
      {"ACCEPT", "-i eth1 -j refusing", open},
      {"DROP", "-j ACCEPT\n-A INPUT -j DROP", open},
      {"DROP", "-j circle", at_the_end},
      {"ACCEPT", "-m pkttype --pkt-type unicast -m limit --limit 5/sec -j REJECT", 1},
      {"ACCEPT", "-p tcp -m conntrack --ctstate INVALID,NEW -j REJECT", 1},
      {"ACCEPT", "! -i lo -j DROP", 1},
      {"ACCEPT", "-m conntrack --ctstate INVALID -j DROP", open},
      {"ACCEPT", "-p icmp -j DROP", open},
      {"ACCEPT", "-m recent --rcheck -j DROP", open},
  };
  for (const auto& [policy, rules, before] : rows) {
    const auto edits = edits_for(fmt::format("-P INPUT {}\n{}-A INPUT {}\n", policy, chains, rules));
    EXPECT_EQ(edits.empty() ? open : static_cast<int>(edits[0].before), before) << rules;
  }
}

TEST(edits, numbers_are_right_while_rules_go_and_come) {
  const auto edits = edits_for("-P FORWARD DROP\n"
                               "-A FORWARD -s 10.1.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
                               "-A FORWARD -d 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
                               "-A FORWARD -j REJECT --reject-with icmp-port-unreachable\n"
                               "-A FORWARD -s 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
                               "-A FORWARD -s 10.2.0.0/16 -m comment --comment troupe-xy -j ACCEPT\n");
  EXPECT_EQ(legacy_edits("filter", edits, "troupe-x"),
            "*filter\n-D FORWARD 4\n-D FORWARD 1\n"
            "-I FORWARD 2 -s 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\nCOMMIT\n");
}

TEST(edits, rules_leave_a_chain_that_drops_nothing_any_more) {
  const auto edits =
      edits_for("-P FORWARD ACCEPT\n-A FORWARD -d 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n");
  EXPECT_EQ(legacy_edits("filter", edits, "troupe-x"), "*filter\n-D FORWARD 1\nCOMMIT\n");
}

TEST(edits, pods_reach_services_and_the_api_server_of_the_host_but_not_its_other_ports) {
  const filter table;
  const allowance dns{"10.244.0.0/16", "10.96.0.0/16"}, api{"10.244.0.0/16", "", 6443};
  EXPECT_EQ(allowances(hook::input, table, usual_traffic), (std::vector{dns, api}));
  EXPECT_EQ(allowances(hook::input, table, {usual_traffic.families}), std::vector{dns}) << "a worker has no API server";
}

TEST(edits, the_table_of_firewalld_is_edited_only_in_the_scope_all) {
  tests::in_scratch_network([] {
    tests::run_nft(firewalld_table);
    const auto table = read_filter({nftables::table_family::inet, "firewalld"}).value();
    EXPECT_TRUE(plan_edits(table, usual_traffic, edit_scope::recognized, "x").empty());
    tests::expect_commit(nftables_edits(table, plan_edits(table, usual_traffic, edit_scope::all, "x"), "x"));
    EXPECT_THAT(tests::listed_ruleset(), testing::HasSubstr("comment \"x\"\n\t\tjump filter_FORWARD_ZONES"));
    const auto missing = missing_allowances(table, table.chains.at("filter_INPUT"), usual_traffic, {});
    EXPECT_EQ(manual_command(table, "filter_INPUT", missing, usual_traffic),
              "firewall-cmd --permanent --zone=trusted --add-source=10.244.0.0/16 && firewall-cmd --reload");
  });
}

} // namespace
} // namespace troupe::net::firewall
