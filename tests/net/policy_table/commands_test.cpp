#include "net/netlink/packet_log.hpp"
#include "net/nftables/listing.hpp"
#include "net/policy_table/commands.hpp"
#include "tests/support/nftables.hpp"
#include <chrono>

namespace troupe::net::policy_table {
namespace {

using namespace policies::network_policy;

const table_config config{"1-a", "tr-1-a", "10.0.0.0/24", "10.96.0.10"};

/// With every kind of rule.
std::shared_ptr<layout> rich_layout() {
  auto out = std::make_shared<layout>();
  out->closed = {true, true};
  out->sets = {{1, set_kind::addresses}, {2, set_kind::addresses_and_ports}};
  out->chains[1] = {inbound,
                    {{},
                     {.peers = 1, .transport = protocol::tcp, .ports = {{80, 80}, {90, 99}}},
                     {.addresses = {{0, 9}, {11, 0xffffffff}}, .transport = protocol::udp, .ports = {{0, 65535}}}}};
  out->chains[2] = {outbound, {{.addresses = {{0, 0xffffffff}}, .transport = protocol::sctp, .named_ports = 2}}};
  out->pods[0x0a000002] = {{{1}, {2}}};
  out->pods[0x0a000003] = {};
  return out;
}

void carry_out(const change& what) { tests::expect_commit(commands(config, what)); }

bool is_complete(const table_config& with, const layout& wanted) {
  return nftables::count_rules(table_of(with.instance)) == rule_count(with, wanted);
}

TEST(commands, the_table_equals_that_of_nft) {
  auto dual_stack = config;
  dual_stack.cluster_cidr = "10.0.0.0/16,fd00::/56";
  dual_stack.families.push_back(text::ip_family::ipv6);
  dual_stack.log_group = 7;
  tests::expect_same_as_nft({commands(dual_stack, {nullptr, rich_layout(), {{1, {{5, 0}}}, {2, {{5, 80}}}}, {}})});
}

TEST(commands, the_kernel_takes_every_change_and_a_flush_is_noticed) {
  tests::in_scratch_network([] {
    auto rich = rich_layout(), poor = std::make_shared<layout>();
    poor->closed[inbound] = true;
    poor->pods[0x0a000002] = {};
    carry_out({nullptr, rich, {{1, {{5, 0}}}, {2, {{5, 80}}}}, {}});
    EXPECT_TRUE(is_complete(config, *rich));
    carry_out({rich, rich, {{2, {{6, 80}}}}, {{2, {{5, 80}}}}});
    EXPECT_NE(tests::listed_ruleset().find("elements = { 0.0.0.6 . 80 }"), std::string::npos);
    carry_out({rich, poor, {}, {}});
    EXPECT_TRUE(is_complete(config, *poor));
    EXPECT_EQ(tests::listed_ruleset().find("set s"), std::string::npos);
    carry_out({poor, rich, {}, {}});
    EXPECT_TRUE(is_complete(config, *rich));
    for (auto* harm :
         {"flush chain inet troupe-1-a-policies p2", "flush table inet troupe-1-a-policies", "flush ruleset"}) {
      tests::run_nft(std::string(harm) + "\n");
      EXPECT_FALSE(is_complete(config, *rich)) << harm;
      carry_out({nullptr, rich, {}, {}});
    }
    carry_out({rich, std::make_shared<layout>(), {}, {}});
    EXPECT_EQ(tests::listed_ruleset(), "");
  });
}

TEST(commands, each_instance_logs_drops_to_its_own_group) {
  tests::in_scratch_network([] {
    const auto ignore = [](std::string_view, const netlink::logged_packet&) {};
    const auto first = netlink::packet_log::start(ignore), second = netlink::packet_log::start(ignore);
    ASSERT_TRUE(first && second);
    auto logging = config;
    logging.log_group = (*second)->group();
    logging.families.push_back(text::ip_family::ipv6);
    EXPECT_NE((*first)->group(), logging.log_group);
    tests::expect_commit(commands(logging, {nullptr, rich_layout(), {}, {}}));
    EXPECT_TRUE(is_complete(logging, *rich_layout()));
  });
}

TEST(commands, one_pod_among_ten_thousand_is_one_element) {
  tests::in_scratch_network([] {
    auto rich = rich_layout();
    change all{nullptr, rich, {}, {}};
    for (std::uint32_t n = 0; n < 10'000; ++n)
      all.added[1].push_back({0x0a010000 + n, 0});
    const change one{rich, rich, {{1, {{0x0a020001, 0}}}}, {}};
    EXPECT_EQ(to_text(commands(config, one)), "add element inet troupe-1-a-policies s1 { 10.2.0.1 }\n");
    auto timed = [&](const char* name, const change& what) {
      auto begin = std::chrono::steady_clock::now();
      carry_out(what);
      testing::Test::RecordProperty(name, static_cast<int>((std::chrono::steady_clock::now() - begin).count() / 1000));
    };
    timed("all_us", all);
    timed("one_us", one);
  });
}

} // namespace
} // namespace troupe::net::policy_table
