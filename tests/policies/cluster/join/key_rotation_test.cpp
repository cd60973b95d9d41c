#include "policies/cluster/join/key_rotation.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::joining {
namespace {

using cluster::node_record;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct key_rotation : testing::Test {
  key_rotation() {
    add("worker", false);
    for (const auto* name : {"a", "b", "c"})
      add(name, true);
  }

  void add(const std::string& name, bool control_plane) {
    auto& node = nodes.emplace_back();
    node.id = nodes.size();
    node.name = name;
    node.control_plane = control_plane;
    node.keys.emplace();
    reachable.insert(node.id);
  }

  node_record& named(std::string_view name) { return *std::ranges::find(nodes, name, &node_record::name); }

  /// Returns the error, if any.
  std::string begin(std::string_view step, std::string_view creator = "b") {
    const auto record = begin_step(nodes, named(creator).id, *find_step(step), 1000);
    if (!record) return record.error().message;
    named(creator) = *record;
    return {};
  }

  std::vector<std::string> instruct() {
    std::vector<std::string> names;
    const auto records = next_restarts(nodes, reachable).value();
    for (const auto& record : records)
      names.push_back((named(record.name) = record).name);
    return names;
  }

  void restart(std::string_view name) {
    auto keys = named(name).keys.value_or(cluster::key_status{});
    keys.running = keys.wanted;
    named(name).keys = keys;
  }

  /// Returns the nodes that restart after the creator "b".
  std::vector<std::string> complete(std::string_view step) {
    EXPECT_EQ(begin(step), "");
    EXPECT_THAT(instruct(), IsEmpty()) << "the creator has not restarted";
    restart("b");
    std::vector<std::string> order;
    for (auto names = instruct(); !names.empty(); names = instruct()) {
      EXPECT_THAT(instruct(), IsEmpty());
      for (const auto& name : names)
        restart(order.emplace_back(name));
    }
    EXPECT_THAT(rollout_of(nodes).pending, IsEmpty());
    return order;
  }

  std::vector<node_record> nodes;
  std::set<std::uint64_t> reachable;
};

TEST_F(key_rotation, restarts_api_servers_first_and_only_the_affected_nodes) {
  EXPECT_THAT(complete("add-service-account-key"), ElementsAre("a", "c"));
  EXPECT_THAT(complete("use-service-account-key"), ElementsAre("a", "c", "worker"));
  EXPECT_THAT(complete("drop-service-account-key"), ElementsAre("a", "c"));
  EXPECT_THAT(complete("add-encryption-secret"), ElementsAre("a", "c"));
  EXPECT_EQ(rollout_of(nodes).version.number, 1003);
}

TEST_F(key_rotation, accepts_steps_only_in_order) {
  EXPECT_THAT(begin("drop-ca"), HasSubstr("no rotation is waiting"));
  complete("add-ca");
  for (const auto* step : {"add-ca", "drop-ca", "add-encryption-secret"})
    EXPECT_THAT(begin(step), HasSubstr("troupe rotate ca")) << step;
  EXPECT_EQ(begin("use-ca"), "");
  restart("b");
  EXPECT_THAT(begin("drop-ca"), HasSubstr("in progress"));
}

TEST_F(key_rotation, protects_the_quorum) {
  begin("add-ca");
  restart("b");
  reachable.erase(named("c").id);
  EXPECT_THAT(next_restarts(nodes, reachable).error().message, HasSubstr("unreachable: c"));
  named("c").removed = true;
  EXPECT_THAT(instruct(), ElementsAre("a"));
}

TEST_F(key_rotation, forgets_keys_that_only_a_removed_node_had) {
  begin("add-ca");
  restart("b");
  named("b").removed = true;
  EXPECT_EQ(rollout_of(nodes).version.number, 0);
  EXPECT_EQ(begin("add-encryption-secret", "a"), "");
}

TEST_F(key_rotation, names_the_nodes_to_upgrade) {
  named("worker").keys.reset();
  EXPECT_THAT(begin("add-ca"), HasSubstr("upgrade them first: worker"));
}

TEST_F(key_rotation, restarts_a_tenth_of_the_workers_together) {
  for (int i = 0; i < 46; ++i)
    add("w" + std::to_string(i), false);
  begin("add-ca");
  restart("b");
  for (const auto* name : {"a", "c"}) {
    EXPECT_THAT(instruct(), ElementsAre(name));
    restart(name);
  }
  EXPECT_THAT(instruct(), ElementsAre("worker", "w0", "w1", "w2", "w3"));
  restart("w1");
  EXPECT_THAT(instruct(), ElementsAre("w4"));
}

} // namespace
} // namespace troupe::policies::joining
