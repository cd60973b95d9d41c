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
    options.reachable.insert(node.id);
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
    const auto records = next_updates(nodes, options).value();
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
        if (!options.offline.contains(named(name).id)) restart(order.emplace_back(name));
    }
    EXPECT_THAT(rollout_of(nodes).pending, IsEmpty());
    return order;
  }

  void upgrade(std::initializer_list<const char*> names) {
    for (const auto* name : names)
      named(name).keys = cluster::key_status{.reloads = true};
  }

  void disconnect(std::string_view name) {
    options.offline.insert(named(name).id);
    options.reachable.erase(named(name).id);
  }

  int catch_up_code(std::string_view name, std::int64_t served = 2000) {
    const auto allowed = check_catch_up(named(name), served);
    return allowed ? 200 : allowed.error().code;
  }

  /// Returns the step that is current afterwards.
  std::string cancel(std::string_view creator) {
    named(creator) = begin_cancellation(nodes, named(creator).id, 1000).value();
    restart(creator);
    return rollout_of(nodes).version.step;
  }

  std::vector<node_record> nodes;
  rollout_options options;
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
  options.reachable.erase(named("c").id);
  EXPECT_THAT(next_updates(nodes, options).error().message, HasSubstr("unreachable: c"));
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

TEST_F(key_rotation, continues_without_an_offline_worker_and_lets_only_that_catch_up) {
  upgrade({"a", "b", "c", "worker"});
  EXPECT_EQ(catch_up_code("worker"), 409);
  disconnect("worker");
  for (const auto& step : rotation_steps)
    EXPECT_THAT(complete(step.name), ElementsAre("a", "c")) << step.name;
  EXPECT_TRUE(is_behind(named("worker")));
  EXPECT_EQ(catch_up_code("worker"), 200);
  EXPECT_EQ(catch_up_code("worker", 1000), 503);
  EXPECT_EQ(catch_up_code("a"), 403);
  named("worker") = revoke_deferred(nodes).at(0);
  complete("add-ca");
  EXPECT_EQ(catch_up_code("worker"), revoked_code);
}

TEST_F(key_rotation, locks_out_a_worker_that_cannot_catch_up_only_on_request) {
  const auto initial = nodes;
  for (const auto* upgraded : {"worker", "c"}) {
    nodes = initial;
    options.revoke = false;
    upgrade({"a", "b", upgraded});
    disconnect("worker");
    for (const auto* step : {"add-service-account-key", "use-service-account-key", "drop-service-account-key"})
      complete(step);
    begin("add-ca");
    for (const auto* name : {"b", "a", "c"}) {
      restart(name);
      instruct();
    }
    EXPECT_THAT(instruct(), IsEmpty());
    EXPECT_EQ(rollout_of(nodes).pending.size(), 1U);
    options.revoke = true;
    EXPECT_THAT(instruct(), ElementsAre("worker"));
    EXPECT_TRUE(is_revoked(named("worker")));
  }
}

TEST_F(key_rotation, cancels_a_step_that_waits_for_a_control_plane_node) {
  upgrade({"a", "b", "c", "worker"});
  begin("add-ca");
  restart("b");
  disconnect("a");
  EXPECT_THAT(instruct(), ElementsAre("a"));
  EXPECT_FALSE(is_behind(named("a")));
  EXPECT_EQ(cancel("c"), "add-ca") << "it must get the current keys first";
  EXPECT_EQ(cancel("c"), "drop-ca");
  options.canceled = true;
  EXPECT_THAT(instruct(), ElementsAre("a"));
  for (const auto* name : {"b", "worker"}) {
    EXPECT_THAT(instruct(), ElementsAre(name));
    restart(name);
  }
  EXPECT_THAT(rollout_of(nodes).pending, IsEmpty());
  EXPECT_FALSE(begin_cancellation(nodes, named("c").id, 1000));
}

TEST_F(key_rotation, returns_to_the_old_key_before_it_drops_the_new_one) {
  complete("add-ca");
  complete("use-ca");
  EXPECT_EQ(cancel("b"), "use-ca");
  EXPECT_EQ(rollout_of(nodes).pending.size(), 3U);
}

} // namespace
} // namespace troupe::policies::joining
