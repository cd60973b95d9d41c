#include "actors/cluster/assembly/fitness_monitor.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/problems.hpp"
#include "tests/support/notice_peers.hpp"

namespace troupe::actors::cluster {
namespace {

struct pinged_host_state {
  static inline const char* name = "pinged_host";
};

/// The monitor runs on the worker 3, which is linked to the servers 1 and 2.
struct fitness_monitor_test : actor_fixture {
  using enum policies::health::notice_kind;

  void SetUp() override {
    for (const std::uint64_t id : {1U, 2U, 3U}) {
      hosts[id] = own(sys.spawn([this, id](stateful<pinged_host_state>*) -> caf::behavior {
        return {[this, id](status_atom) -> caf::result<bool> {
          if (stuck == id) return caf::delegated<bool>();
          return true;
        }};
      }));
      offer_from(id, "node/" + std::to_string(id));
      if (id != 3) offer_from(id, "apiserver");
    }
    const auto monitor = own(spawn_fitness_monitor(*self.ptr(), env, dir, {3, "w", false}));
    actors::notify(monitor, nodes_atom::value, share(node_list{{1, "a", true}, {2, "b", true}, {3, "w", false}}));
    run();
  }
  void offer_from(std::uint64_t id, const std::string& role) {
    actors::notify(dir, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(hosts[id]), id);
    run();
  }
  bool is_provider(std::uint64_t id, const std::string& role) {
    const auto found = ask<caf::strong_actor_ptr>(dir, status_atom::value, role).value_or(nullptr);
    return found && found->id() == hosts[id].id();
  }

  std::map<std::uint64_t, caf::actor> hosts;
  std::uint64_t stuck = 0;
  notice_peers notices{*this};
};

TEST_F(fitness_monitor_test, a_worker_uses_the_server_with_the_best_rank) {
  notices.publish(1, {1, impaired});
  EXPECT_TRUE(env->fitness()->is_peer_impaired(1));
  EXPECT_TRUE(is_provider(2, "apiserver"));
  notices.publish(2, {2, no_quorum});
  EXPECT_TRUE(is_provider(1, "apiserver"));
}

TEST_F(fitness_monitor_test, a_sole_server_detects_a_stuck_worker_that_can_hold_a_lease) {
  node_list nodes{{1, "a", true}, {3, "w", false}};
  nodes[1].placed.emplace().components = {policies::cluster::component::scheduler};
  const auto server_env = environment::simulated(2, sys, env->now());
  const auto monitor = own(spawn_fitness_monitor(*self.ptr(), server_env, dir, {1, "a", true}));
  actors::notify(monitor, nodes_atom::value, share(nodes));
  stuck = 3;
  pass(std::chrono::seconds(9));
  EXPECT_EQ(server_env->fitness()->rank_of(3), host_rank::unavailable);
  EXPECT_TRUE(notices.is_published({3, no_quorum}));
  stuck = 0;
  pass(std::chrono::seconds(5));
  EXPECT_EQ(server_env->fitness()->rank_of(3), host_rank::fit);
}

TEST_F(fitness_monitor_test, a_server_is_partitioned_only_if_another_one_reaches_its_missing_peer) {
  const auto server_env = environment::simulated(2, sys, env->now());
  const auto monitor = own(spawn_fitness_monitor(*self.ptr(), server_env, dir, {1, "a", true}));
  actors::notify(monitor, nodes_atom::value, share(node_list{{1, "a", true}, {2, "b", true}, {4, "c", true}}));
  pass(std::chrono::seconds(4));
  EXPECT_FALSE(server_env->fitness()->is_partitioned(1));
  notices.publish(2, {4, linked});
  pass(std::chrono::seconds(4));
  EXPECT_TRUE(server_env->fitness()->is_partitioned(1));
  EXPECT_FALSE(server_env->fitness()->is_impaired());
  EXPECT_TRUE(notices.is_published({1, cut, 4}));
  EXPECT_FALSE(notices.is_published({1, cut, 2}));
}

TEST_F(fitness_monitor_test, a_worker_leaves_a_stuck_server_and_does_not_move_back) {
  stuck = 1;
  pass(std::chrono::seconds(5));
  EXPECT_TRUE(is_provider(1, "apiserver"));
  pass(std::chrono::seconds(4));
  EXPECT_TRUE(is_provider(2, "apiserver"));
  stuck = 0;
  pass(std::chrono::seconds(5));
  EXPECT_EQ(env->fitness()->rank_of(1), host_rank::fit);
  EXPECT_TRUE(is_provider(2, "apiserver"));
}

TEST_F(fitness_monitor_test, a_server_whose_member_lags_steps_aside_while_another_one_reads_the_store) {
  const auto member = own(sys.spawn([](stateful<pinged_host_state>*) -> caf::behavior {
    return {[](read_atom) { return make_error(errc::unavailable, "the member is behind"); }};
  }));
  actors::notify(dir, offer_atom::value, std::string("store/0"), caf::actor_cast<caf::strong_actor_ptr>(member));
  const auto server_env = environment::simulated(2, sys, env->now());
  const auto monitor = own(spawn_fitness_monitor(*self.ptr(), server_env, dir, {1, "a", true}));
  actors::notify(monitor, nodes_atom::value, share(node_list{{1, "a", true}, {2, "b", true}}));
  pass(std::chrono::seconds(5));
  EXPECT_FALSE(server_env->fitness()->is_impaired());
  pass(std::chrono::seconds(4));
  EXPECT_TRUE(server_env->fitness()->has(impairment::slow_network));
  EXPECT_TRUE(server_env->fitness()->steps_aside());
  notices.publish(2, {2, no_quorum});
  EXPECT_FALSE(server_env->fitness()->is_impaired()) << "a lost quorum is not this host's fault";
  pass(std::chrono::seconds(4));
  EXPECT_TRUE(store::has_lost_quorum(sys));
}

TEST_F(fitness_monitor_test, a_host_in_a_restart_loop_steps_aside_while_a_server_is_fit) {
  notices.publish(1, {3, restarting});
  EXPECT_EQ(health::problems_of(sys).at(0).subject, "nodes/w");
  EXPECT_TRUE(notices.is_published({3, impaired}));
  EXPECT_TRUE(env->fitness()->steps_aside());
  notices.publish(1, {1, impaired});
  notices.publish(2, {2, impaired});
  EXPECT_FALSE(env->fitness()->steps_aside());
}

} // namespace
} // namespace troupe::actors::cluster
