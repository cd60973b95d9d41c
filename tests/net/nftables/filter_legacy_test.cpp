#include "firewalls.hpp"
#include "net/nftables/filter.hpp"
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

std::string fixed_legacy(std::string_view listing) {
  return fix_legacy_filter(parse_legacy_filter(listing, "troupe-x"), usual_pods, "troupe-x");
}

TEST(filter_legacy, rules_go_in_front_of_a_final_reject) {
  constexpr const char* cloud_image = "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n"
                                      "-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT\n"
                                      "-A INPUT -p icmp -j ACCEPT\n"
                                      "-A INPUT -i lo -j ACCEPT\n"
                                      "-A INPUT -p tcp -m state --state NEW -m tcp --dport 22 -j ACCEPT\n"
                                      "-A INPUT -j REJECT --reject-with icmp-host-prohibited\n"
                                      "-A FORWARD -j REJECT --reject-with icmp-host-prohibited\n";
  EXPECT_EQ(fixed_legacy(cloud_image),
            "*filter\n"
            "-I FORWARD 1 -s 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
            "-I FORWARD 2 -d 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
            "-I INPUT 5 -s 10.244.0.0/16 -d 10.96.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
            "-I INPUT 6 -s 10.244.0.0/16 -p tcp -m tcp --dport 6443 -m comment --comment troupe-x -j ACCEPT\n"
            "COMMIT\n");
  EXPECT_EQ(fixed_legacy("-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-A INPUT -s 192.0.2.7/32 -j DROP\n"), "");
}

TEST(filter_legacy, chains_of_others_are_followed) {
  auto out = fixed_legacy("-P INPUT ACCEPT\n-N guard\n-A INPUT -g guard\n-A guard -i eth1 -j ACCEPT\n"
                          "-A guard -m limit --limit 3/min -j LOG --log-prefix \"no way \"\n-A guard -p tcp -j DROP\n");
  EXPECT_NE(out.find("-I INPUT 1 -s 10.244.0.0/16 -d"), std::string::npos) << out;
}

TEST(filter_legacy, numbers_are_right_while_rules_go_and_come) {
  EXPECT_EQ(fixed_legacy("-P FORWARD DROP\n"
                         "-A FORWARD -s 10.1.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
                         "-A FORWARD -d 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"
                         "-A FORWARD -j REJECT --reject-with icmp-port-unreachable\n"
                         "-A FORWARD -s 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\n"),
            "*filter\n-D FORWARD 4\n-D FORWARD 1\n"
            "-I FORWARD 2 -s 10.244.0.0/16 -m comment --comment troupe-x -j ACCEPT\nCOMMIT\n");
}

} // namespace
} // namespace troupe::net::nftables
