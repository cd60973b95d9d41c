#include "firewalls.hpp"
#include "net/nftables/filter.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

TEST(filter_listing, tables_for_ip_are_read_but_our_own) {
  std::string listing;
  for (auto* name : {"ip nat", "ip6 filter", "inet own", "ip troupe_x", "bridge filter", "ip troupe-x-pods"})
    listing += fmt::format("table {} {{ # handle 1\n\tset s {{ # handle 2\n\t\ttype ipv4_addr\n\t}}\n"
                           "\tchain c {{ # handle 3\n\t\ttype filter hook forward priority filter; policy drop;\n"
                           "\t\taccept # handle 4\n\t}}\n}}\n",
                           name);
  auto found = parse_filter_tables(listing, "x");
  ASSERT_EQ(found.size(), 3u);
  EXPECT_EQ(found[1].family, "ip6");
  EXPECT_EQ(found[2].family, "inet");
  EXPECT_EQ(found[2].name, "own");
  auto& chain = found[2].chains.at("c");
  EXPECT_EQ(chain.hook, "forward");
  EXPECT_TRUE(chain.drops);
  EXPECT_EQ(chain.rules.size(), 1u);
}

/// What the only table in a listing needs.
std::string fixed_table(std::string_view listing, std::string_view comment = "troupe-x") {
  auto tables = parse_filter_tables(listing, comment);
  return tables.size() == 1 ? fix_filter_table(tables[0], usual_pods, comment) : "no table";
}

TEST(filter_listing, ufw_lets_pods_pass_after_what_it_refuses_in_particular) {
  EXPECT_EQ(
      fixed_table(ufw_table),
      "add rule ip filter FORWARD ip saddr 10.244.0.0/16 counter accept comment \"troupe-x\"\n"
      "add rule ip filter FORWARD ip daddr 10.244.0.0/16 counter accept comment \"troupe-x\"\n"
      "add rule ip filter INPUT ip saddr 10.244.0.0/16 ip daddr 10.96.0.0/16 counter accept comment \"troupe-x\"\n"
      "add rule ip filter INPUT ip saddr 10.244.0.0/16 tcp dport 6443 counter accept comment \"troupe-x\"\n");
  // "ufw default reject" fills this chain.
  std::string rejecting = ufw_table;
  const std::string chain = "chain ufw-reject-input { # handle 16\n";
  rejecting.insert(rejecting.find(chain) + chain.size(), "\t\tcounter packets 0 bytes 0 reject # handle 114\n");
  EXPECT_NE(fixed_table(rejecting).find("insert rule ip filter INPUT handle 27 ip saddr"), std::string::npos);
}

TEST(filter_listing, firewalld_lets_pods_pass_in_front_of_its_zones) {
  EXPECT_EQ(
      fixed_table(firewalld_table),
      "insert rule inet firewalld filter_FORWARD handle 42 ip saddr 10.244.0.0/16 counter accept comment \"troupe-x\"\n"
      "insert rule inet firewalld filter_FORWARD handle 42 ip daddr 10.244.0.0/16 counter accept comment \"troupe-x\"\n"
      "insert rule inet firewalld filter_INPUT handle 33 ip saddr 10.244.0.0/16 ip daddr 10.96.0.0/16 counter accept "
      "comment \"troupe-x\"\n"
      "insert rule inet firewalld filter_INPUT handle 33 ip saddr 10.244.0.0/16 tcp dport 6443 counter accept comment "
      "\"troupe-x\"\n");
}

TEST(filter_listing, refusals_of_the_rest_are_told_from_particular_ones) {
  struct row {
    const char* rule;
    bool always;
  };
  for (auto& r : std::initializer_list<row>{
           {"counter packets 5 bytes 300 reject with icmp type host-prohibited", true},
           {"log prefix \"drop accept \" level debug drop", true},
           {"counter packets 5 bytes 300 xt target \"REJECT\"", true},
           {"meta pkttype host limit rate 5/second burst 5 packets counter packets 0 bytes 0 reject", true},
           {"meta l4proto tcp ct state { invalid, new } reject with tcp reset", true},
           {"iifname != \"lo\" drop", true},
           {"iifname \"eth1\" drop", false},
           {"ct state invalid drop", false},
           {"ip protocol icmp drop", false},
           {"ip saddr 192.0.2.7 reject", false}}) {
    auto tables = parse_filter_tables(
        fmt::format("table ip t {{ # handle 1\n\tchain c {{ # handle 1\n\t\t{} # handle 7\n\t}}\n}}\n", r.rule), "x");
    auto& rules = tables.at(0).chains.at("c").rules;
    ASSERT_EQ(rules.size(), 1u);
    EXPECT_EQ(rules[0].what, verdict::refuse) << r.rule;
    EXPECT_EQ(rules[0].always, r.always) << r.rule;
    EXPECT_EQ(rules[0].place, 7u);
  }
}

TEST(filter_listing, rules_of_an_instance_are_told_by_their_whole_comment) {
  EXPECT_EQ(fixed_table("table ip filter { # handle 1\n\tchain FORWARD { # handle 2\n"
                        "\t\ttype filter hook forward priority filter; policy accept;\n"
                        "\t\tip saddr 10.244.0.0/16 counter packets 3 bytes 252 accept comment \"t-x\" # handle 21\n"
                        "\t\tip saddr 10.1.0.0/16 accept comment \"t-xy\" # handle 23\n\t}\n}\n",
                        "t-x"),
            "delete rule ip filter FORWARD handle 21\n");
}

} // namespace
} // namespace troupe::net::nftables
