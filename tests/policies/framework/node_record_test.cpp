#include "policies/framework/node_record.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::cluster {
namespace {

node_record sample() {
  return {2, "b", true, false, "192.0.2.7", 6440, 6443, "10.244.3.0/24", "0.3.0", 1'795'000'000, false, true,
          "https://192.0.2.7:2379", 1'796'000'000};
}

TEST(node_record, survives_the_store) {
  auto back = decode_node_record(encode(sample()));
  ASSERT_TRUE(back.has_value()) << back.error();
  EXPECT_EQ(*back, sample());
  std::vector<node_record> nodes{sample(), sample()};
  nodes[1].id = 3;
  EXPECT_EQ(*decode_nodes(encode(nodes)), nodes);
  EXPECT_EQ(decode_nodes("[]")->size(), 0U);
}

TEST(node_record, a_placement_sets_the_roles_and_survives_the_store) {
  auto node = sample();
  EXPECT_EQ(node.components(), control_plane_components);
  node.place({component::store, component::kubelet});
  EXPECT_TRUE(node.control_plane && node.worker && node.api_port == 0);
  node.place({component::scheduler});
  EXPECT_FALSE(node.control_plane || node.worker);
  EXPECT_EQ(node.placed, (placement{{component::scheduler}, {}, 2}));
  EXPECT_EQ(*decode_node_record(encode(node)), node);
}

TEST(node_record, an_outdated_list_does_not_undo_a_placement) {
  auto older = sample();
  older.place(control_plane_components);
  auto newer = older;
  newer.place({component::dns});
  for (const auto& outdated : {older, sample()}) {
    const auto merged = with_newest_placements({outdated}, {newer}).at(0);
    EXPECT_EQ(merged.placed, newer.placed);
    EXPECT_FALSE(merged.control_plane);
  }
  EXPECT_EQ(with_newest_placements({newer}, {older}).at(0), newer);
}

TEST(node_record, an_address_hint_lasts_until_the_cluster_records_a_new_address) {
  const auto outdated = sample();
  auto known = outdated;
  known.address = known.address_hint = "10.1.0.1";
  for (int lists = 0; lists < 2; ++lists) {
    known = decode_node_record(encode(with_address_hints({outdated}, {known}).at(0))).value();
    EXPECT_EQ(known.candidate_addresses(), (std::vector<std::string>{"10.1.0.1", outdated.address}));
  }
  for (const auto* address : {"10.1.0.1", "10.2.0.1"}) {
    auto recorded = outdated;
    recorded.address = address;
    EXPECT_EQ(with_address_hints({recorded}, {known}).at(0), recorded);
  }
}

TEST(node_record, only_control_plane_nodes_disable_for_the_cluster) {
  auto server = sample(), worker = sample();
  server.placed = placement{control_plane_components, {component::proxy}};
  worker.placed = placement{worker_components, {component::dns}};
  worker.control_plane = false;
  EXPECT_EQ(disabled_in({server, worker}), component_set{component::proxy});
}

TEST(node_record, the_cloud_controller_has_its_own_lease_once_it_is_placed_apart) {
  auto apart = sample();
  apart.place({component::controller_manager});
  EXPECT_EQ(lease_owner(component::cloud_controller, {sample()}), component::controller_manager);
  EXPECT_EQ(lease_owner(component::cloud_controller, {sample(), apart}), component::cloud_controller);
  EXPECT_EQ(lease_owner(component::scheduler, {sample()}), component::scheduler);
}

TEST(node_record, keys_sort_by_id) {
  EXPECT_EQ(node_record_key(7), "/troupe/nodes/00000000000000000007");
  EXPECT_LT(node_record_key(9), node_record_key(10));
}

TEST(node_record, refuses_what_it_does_not_know) {
  for (std::string text : {"", "[]", "{}", R"({"version":1})", R"({"version":2,"id":1,"name":"a"})",
                           R"({"version":1,"id":0,"name":"a"})", R"({"version":1,"id":-4,"name":"a"})",
                           R"({"version":1,"id":1})", R"({"version":1,"id":1,"name":"a","linkPort":70000})"})
    EXPECT_FALSE(decode_node_record(text).has_value()) << text;
  EXPECT_EQ(decode_node_record(R"({"version":2,"id":1,"name":"a"})").error().message(),
            "node record: format 2 is not supported by this version");
}

TEST(node_record, takes_any_bytes) {
  std::mt19937 random(4);
  auto good = encode(std::vector<node_record>{sample()});
  for (int i = 0; i < 20'000; ++i) {
    auto text = good;
    for (auto n = random() % 4 + 1; n > 0; --n) text[random() % text.size()] = static_cast<char>(random());
    if (auto r = decode_nodes(text); r && !r->empty()) {
      EXPECT_NE(r->front().id, 0U);
    }
  }
}

} // namespace
} // namespace troupe::policies::cluster
