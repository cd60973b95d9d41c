#include "policies/proxy/wireguard/mesh.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::wireguard {
namespace {

using namespace std::chrono_literals;

/// Four nodes, whose names and keys are their IDs. Node 2 is the control plane.
struct wireguard_mesh : testing::Test {
  wireguard_mesh() {
    for (std::uint32_t id = 1; id <= 4; ++id) {
      const auto name = std::to_string(id);
      members[id] = {name, {0x0af40000 + (id << 8), 24}, 0x0a000000 + id, 0, id == 2, true, {name}};
      devices[id].public_key = name;
      meshes.emplace(id, mesh(id));
    }
  }
  void block(node_id a, node_id b) { blocked.insert({{a, b}, {b, a}}); }
  void pass(std::chrono::seconds duration) {
    for (const auto end = now + duration; now < end; now += probe_interval)
      for (auto& [id, each] : meshes) {
        plans[id] = each.plan(members, devices[id], now);
        members[id].announced = plans[id].announced;
        for (const auto& [key, wanted] : plans[id].peers)
          if (!blocked.contains({id, std::stoul(key)})) ++devices[id].peers[key].received_bytes;
      }
  }
  bool routes(node_id from, node_id to, const std::string& key) {
    return plans[from].peers[key].allowed.contains(members[to].pods);
  }

  member_map members;
  std::map<node_id, mesh> meshes;
  std::map<node_id, device_state> devices;
  std::map<node_id, mesh_plan> plans;
  std::set<std::pair<node_id, node_id>> blocked;
  monotonic_time now{0};
};

TEST_F(wireguard_mesh, both_ends_choose_the_same_relay_and_fail_over) {
  block(3, 4);
  pass(6s);
  EXPECT_TRUE(routes(3, 4, "2") && routes(4, 3, "2") && routes(2, 4, "4"));
  block(2, 4);
  pass(20s);
  EXPECT_TRUE(routes(3, 4, "1") && routes(4, 3, "1"));
  EXPECT_TRUE(plans[4].unreachable.empty());
  blocked.clear();
  pass(6s);
  EXPECT_TRUE(routes(3, 4, "4") && routes(4, 3, "3"));
}

TEST_F(wireguard_mesh, a_restart_keeps_paths_and_learned_endpoints) {
  block(3, 4);
  pass(6s);
  meshes.at(3) = mesh(3);
  pass(2s);
  EXPECT_TRUE(routes(3, 4, "2"));
  EXPECT_EQ(plans[3].peers["2"].endpoint, "");
}

TEST_F(wireguard_mesh, only_the_isolated_node_reports_a_failure) {
  for (const node_id other : {1, 2, 3})
    block(4, other);
  members[3].ready = false;
  pass(14s);
  EXPECT_TRUE(plans[4].unreachable.empty());
  pass(4s);
  EXPECT_EQ(plans[4].unreachable, (std::vector<std::string>{"1", "2"}));
  EXPECT_TRUE(plans[1].unreachable.empty());
}

TEST_F(wireguard_mesh, a_silent_peer_is_tried_at_its_external_and_its_internal_address) {
  block(1, 4);
  members[4].external_address = 0xc0000209;
  pass(2s);
  EXPECT_EQ(plans[1].peers["4"].endpoint, "192.0.2.9:6441");
  pass(8s);
  EXPECT_EQ(plans[1].peers["4"].endpoint, "10.0.0.4:6441");
}

TEST_F(wireguard_mesh, a_copied_key_does_not_displace_its_owner) {
  meshes.erase(1);
  members[1].announced = {"4"};
  pass(6s);
  EXPECT_TRUE(routes(3, 4, "4"));
  EXPECT_FALSE(plans[4].peers.contains("4"));
  EXPECT_EQ(plans[4].key_conflicts, (std::vector<std::string>{"1", "4"}));
}

TEST_F(wireguard_mesh, a_copied_key_does_not_hide_the_endpoint_of_its_owner) {
  meshes.erase(1);
  members[1].announced = {"4"};
  block(3, 4);
  std::set<std::string> tried;
  while (now < 32s) {
    pass(2s);
    tried.insert(plans[3].peers["4"].endpoint);
  }
  EXPECT_TRUE(tried.contains("10.0.0.4:6441"));
}

TEST_F(wireguard_mesh, a_copied_key_does_not_move_a_working_session) {
  meshes.erase(1);
  auto copier = members.extract(1);
  pass(6s);
  members.insert(std::move(copier));
  members[1].announced = {"4"};
  pass(2s);
  EXPECT_EQ(plans[3].peers["4"].endpoint, "");
}

} // namespace
} // namespace troupe::policies::wireguard
