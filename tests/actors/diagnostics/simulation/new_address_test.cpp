#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/health/reporter.hpp"
#include <algorithm>
#include <array>
#include <gtest/gtest.h>

namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;

/// Node 3, a server, stays off.
struct new_address_test : testing::Test {
  void SetUp() override {
    ASSERT_TRUE(hosts.pass_until([this] { return hosts.next_to_join() == 0; }, 60s));
    hosts.pass(20s);
    hosts.crash(3, true);
  }

  /// Only a quorum can change a record.
  bool has_current_records(std::uint64_t node) {
    const auto roster = link::load_nodes(world::data_dir + "/roster.json", hosts.node_files(node)).value();
    return roster.size() == 5 && std::ranges::all_of(roster, [this](const auto& each) {
             return each.id == 3 || each.address == hosts.wires().address_of(each.id);
           });
  }
  void expect_recovery(moment limit) {
    const auto is_current = [this](std::uint64_t node) { return has_current_records(node); };
    ASSERT_TRUE(hosts.pass_until([&] { return std::ranges::all_of(survivors, is_current); }, limit));
    hosts.pass(15s);
    for (const auto node : survivors) {
      ASSERT_TRUE(hosts.at(node) != nullptr);
      for (const auto& each : health::problems_of(hosts.at(node)->system()))
        EXPECT_FALSE(each.reason == "NodeCloned") << each.cause;
    }
  }
  void boot_with(const std::array<const char*, 4>& leases) {
    for (const auto node : survivors)
      hosts.crash(node, true);
    for (std::size_t i = 0; i < survivors.size(); ++i)
      hosts.wires().set_address(survivors[i], leases.at(i));
    for (const auto node : survivors)
      hosts.start(node);
  }

  std::vector<std::uint64_t> survivors{1, 2, 4, 5};
  world hosts{{.shape = {.control_plane = 3, .workers = 2}}};
};

TEST_F(new_address_test, a_running_server_that_the_quorum_needs_returns) {
  hosts.wires().set_address(1, "192.0.2.11");
  expect_recovery(15s);
}

TEST_F(new_address_test, all_hosts_boot_in_another_subnet) {
  boot_with({"198.51.100.1", "198.51.100.2", "198.51.100.4", "198.51.100.5"});
  expect_recovery(30s);
}

TEST_F(new_address_test, all_hosts_boot_with_the_addresses_of_others) {
  boot_with({"192.0.2.3", "192.0.2.5", "192.0.2.1", "192.0.2.2"});
  expect_recovery(30s);
}

TEST(moved_server, a_worker_follows_unless_it_has_seen_a_newer_store) {
  world hosts{{.shape = {.control_plane = 1, .workers = 2}}};
  ASSERT_TRUE(hosts.pass_until([&] { return hosts.next_to_join() == 0; }, 60s));
  hosts.pass(10s);
  const auto roster = world::data_dir + "/roster.json";
  const auto server_of = [&](std::uint64_t node) {
    return link::load_nodes(roster, hosts.node_files(node)).value().front().candidate_addresses().front();
  };
  const auto is_rejected = [&] {
    return std::ranges::any_of(health::problems_of(hosts.at(3)->system()),
                               [](const auto& each) { return each.reason == "ServerDataOutdated"; });
  };
  hosts.crash(1, true);
  hosts.crash(3, true);
  ASSERT_TRUE(hosts.node_files(3).exists(roster + ".revision"));
  ASSERT_TRUE(hosts.node_files(3).save_private(roster + ".revision", "1000000000").has_value());
  hosts.wires().set_address(1, "192.0.2.11");
  hosts.start(1);
  hosts.start(3);
  hosts.pass(25s);
  EXPECT_EQ(server_of(2), "192.0.2.11");
  EXPECT_EQ(server_of(3), "192.0.2.1");
  ASSERT_TRUE(is_rejected());
  hosts.wires().set_address(1, "192.0.2.1");
  hosts.pass(25s);
  EXPECT_FALSE(is_rejected());
}

} // namespace
} // namespace troupe::actors::simulation
