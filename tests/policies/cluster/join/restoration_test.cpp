#include "policies/cluster/join/restoration.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

using cluster::node_record;

/// Node n has the range 10.244.<n - 1>.0/24.
node_record record(std::uint64_t id, std::string name, bool control_plane, bool removed = false) {
  return {.id = id, .name = std::move(name), .control_plane = control_plane, .address = "10.0.0." + std::to_string(id),
          .pod_cidr = "10.244." + std::to_string(id - 1) + ".0/24", .joined = 5, .removed = removed};
}
node_record starting(std::uint64_t id, std::string name, std::string pod_cidr = {}) {
  return {.id = id, .name = std::move(name), .pod_cidr = std::move(pod_cidr)};
}
/// "1 a 10.244.0.0/24, 2 b removed, lost b"
std::string told(const error_or<restored_members>& r) {
  if (!r) return r.error().message();
  std::string out;
  for (auto& n : r->nodes)
    out += std::to_string(n.id) + " " + n.name + (n.removed ? " removed, " : " " + n.pod_cidr + ", ");
  out += "lost";
  for (auto& name : r->lost) out += " " + name;
  return out;
}

const std::string cidr = "10.244.0.0/16";

TEST(restoration, new_addresses_apply_only_to_members) {
  const std::vector nodes{record(1, "a", true, true), record(2, "a", true)};
  const auto changed = with_addresses(nodes, {"a=10.1.0.1"}).value();
  EXPECT_EQ(changed[0].address, "10.0.0.1");
  EXPECT_EQ(changed[1].address, "10.1.0.1");
  for (const auto* wrong : {"b=10.1.0.1", "a", "10.1.0.1", "a=", "a=0.0.0.0", "a=10.1.0.1:6443"})
    EXPECT_FALSE(with_addresses(nodes, {wrong}).has_value()) << wrong;
}

TEST(restoration, the_node_gets_what_only_the_removed_hosts_ran) {
  using cluster::component;
  auto store = record(1, "store", true), api = record(2, "api", true), scheduler = record(3, "scheduler", false);
  store.place({component::store});
  api.placed = cluster::placement{{}, {component::metrics}, 4};
  api.place({component::apiserver, component::controller_manager, component::scheduler, component::kubelet});
  scheduler.place({component::scheduler});
  const auto restored = restore_members({store, api, scheduler}, store, cidr).value();
  const auto placed = restored.own.placed.value_or(cluster::placement{});
  EXPECT_EQ(to_text(placed.components), "store,apiserver,controller-manager");
  EXPECT_EQ(to_text(placed.disabled), "metrics");
  EXPECT_GT(placed.generation, 1000U);
  EXPECT_EQ(restored.nodes.front(), restored.own);
  auto map = cluster::with_shard({}, 0);
  map.shards.back().hosts = {7};
  EXPECT_TRUE(restore_shards(map).shards.back().hosts.empty());
}

TEST(restoration, each_restore_starts_a_lineage_that_no_worker_has_followed) {
  const auto once = restore_members({record(1, "a", true), record(2, "w", false)}, starting(1, "a"), cidr).value();
  const auto saved = cluster::decode_nodes(cluster::encode(once.nodes)).value();
  EXPECT_GT(cluster::cluster_lineage(saved), saved.back().lineage);
  EXPECT_GT(restore_members(saved, starting(1, "a"), cidr).value().own.lineage, once.own.lineage);
}

TEST(restoration, says_who_belongs_to_the_new_cluster) {
  const auto a = record(1, "a", true), b = record(2, "b", true), w = record(3, "w", false);
  const struct {
    const char* name;
    std::vector<node_record> nodes;
    node_record own;
    const char* result;
  } cases[] = {
    {"the only node comes back", {a}, starting(1, "a"), "1 a 10.244.0.0/24, lost"},
    {"other control-plane nodes go, workers stay", {a, b, w}, starting(1, "a"),
     "1 a 10.244.0.0/24, 2 b removed, 3 w 10.244.2.0/24, lost b"},
    {"the second one goes on alone", {a, b, w}, starting(2, "b", "10.244.1.0/24"),
     "1 a removed, 2 b 10.244.1.0/24, 3 w 10.244.2.0/24, lost a"},
    {"a host with another name is a new node", {a, w}, starting(1, "x"),
     "1 x 10.244.0.0/24, 3 w 10.244.2.0/24, lost a x"},
    {"it has the name of another node of before", {a, b, w}, starting(1, "w"),
     "1 w 10.244.0.0/24, 2 b removed, 3 w removed, lost a b w"},
    {"the first node had left long ago, and its range was given to another",
     {record(1, "a", true, true), {.id = 4, .name = "v", .pod_cidr = "10.244.0.0/24"}}, starting(1, "a"),
     "1 a 10.244.1.0/24, 4 v 10.244.0.0/24, lost a"},
    {"the node joined after the backup was taken", {a, w}, starting(5, "e", "10.244.2.0/24"),
     "1 a removed, 3 w 10.244.2.0/24, 5 e 10.244.0.0/24, lost a e"},
    {"a backup without any node", {}, starting(1, "a"), "1 a 10.244.0.0/24, lost a"},
  };
  for (auto& c : cases) {
    auto r = restore_members(c.nodes, c.own, cidr);
    EXPECT_EQ(told(r), c.result) << c.name;
    EXPECT_TRUE(r && r->own.control_plane && !r->own.removed) << c.name;
  }
}

TEST(restoration, only_who_was_a_member_then_has_to_join_again) {
  // b was taken out, and came again as another node; c went for good.
  const std::vector<node_record> nodes{record(1, "a", true),       record(2, "b", true, true), record(3, "w", false),
                                       record(4, "c", true, true), record(5, "b", true)};
  const auto r = restore_members(nodes, starting(1, "a"), cidr);
  ASSERT_TRUE(r.has_value()) << r.error();
  EXPECT_EQ(r->former, std::set<std::string>{"b"});
  EXPECT_EQ(restore_members({record(1, "a", true), record(2, "b", true, true)}, starting(1, "a"), cidr)->former,
            std::set<std::string>{});
}

TEST(restoration, a_former_nodes_certificate_is_nobody_elses) {
  const std::vector<node_record> nodes{record(1, "a", true), record(2, "b", true, true), record(3, "w", false)};
  EXPECT_EQ(restored_id(nodes, 3, "a"), 1U);
  EXPECT_EQ(restored_id(nodes, 3, "x"), 4U);
  EXPECT_EQ(restored_id(nodes, 7, "x"), 8U);
  EXPECT_EQ(restored_id(nodes, 3, "b"), 4U) << "it was removed";
  EXPECT_EQ(restored_id(nodes, 3, "w"), 4U) << "a worker's certificate is not one for the control plane";
}

TEST(restoration, types_of_volatile_shards_are_in_shard_0_then) {
  cluster::shard_map map;
  map.shards.push_back({.id = 1});
  map.shards.push_back({.id = 2, .in_memory = cluster::volatile_group{}});
  map.types = {{"pods", {.shard = 1}}, {"events", {.shard = 2}}};
  auto after = restore_shards(map);
  EXPECT_EQ(after.shards, map.shards);
  EXPECT_EQ(shard_of(after, "pods"), 1U);
  EXPECT_EQ(shard_of(after, "events"), 0U);
  EXPECT_EQ(after.changes, map.changes + 1);
}

TEST(restoration, a_cluster_without_a_range_left_is_refused) {
  EXPECT_EQ(told(restore_members({record(3, "w", false)}, starting(1, "a"), "10.244.2.0/24")),
            "all pod CIDRs in the cluster's 10.244.2.0/24 are allocated");
}

} // namespace
} // namespace troupe::policies::joining
