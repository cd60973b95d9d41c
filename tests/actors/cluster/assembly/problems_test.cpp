#include "actors/cluster/assembly/membership.hpp"
#include "actors/proxy/cleanup.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/member/autopilot.hpp"
#include "tests/actors/store/shards/scene.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::cluster {
namespace {

using namespace std::chrono_literals;

struct cluster_problems_test : shards::sharded<actor_fixture> {
  void offer(const std::string& role, const caf::actor& provider) {
    actors::notify(dir, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(provider));
  }
  /// Takes large steps, which keeps minutes of retries cheap.
  void skip(std::chrono::seconds time) {
    for (; time > 0s; time -= 2s) {
      sched.advance_time(2s);
      run();
    }
  }
  /// Rejects every request.
  caf::actor broken_store() {
    return own(sys.spawn([](caf::event_based_actor* broken) -> caf::behavior {
      broken->set_default_handler(caf::drop);
      return {[](stop_atom) {}};
    }));
  }
  void write(std::string_view key, const std::string& value) {
    commit({.success = {store::mvcc::put_request{.key = std::string(key), .value = store::mvcc::make_bytes(value)}}});
  }
  void start_autopilot(const caf::actor& own_member) {
    own(sys.spawn(membership, env, dir, membership_config{{.id = 1, .name = "a", .control_plane = true}, true}));
    offer(roles::store_member(0, 1).name(), own_member);
    own(sys.spawn(store::autopilot, dir, store::autopilot_settings{}));
  }
  bool listed(std::string_view reason) { return lists_problem(sys, reason); }
};

TEST_F(cluster_problems_test, records_that_cannot_be_loaded) {
  const auto broken = broken_store();
  offer("store/0", broken);
  start_shards();
  own(sys.spawn(membership, env, dir, membership_config{}));
  skip(30s);
  EXPECT_TRUE(health::problems_of(sys).empty());
  skip(50s);
  EXPECT_TRUE(listed("NodeRecordsNotLoaded"));
  EXPECT_TRUE(listed("ShardMapNotLoaded"));
  caf::anon_send_exit(broken, caf::exit_reason::kill);
  start_store();
  pass(1s);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(cluster_problems_test, an_unreadable_shard_map) {
  start_store();
  start_shards();
  write(policies::cluster::shard_map_key, "{");
  EXPECT_TRUE(listed("ShardMapUnreadable"));
  write_map({});
  EXPECT_FALSE(listed("ShardMapUnreadable"));
}

TEST_F(cluster_problems_test, a_shard_whose_founder_is_away) {
  start_store();
  start_shards();
  run();
  write_map(with_shard(*map(), 2));
  skip(310s);
  EXPECT_TRUE(listed("ShardMoveStalled"));
  write_map({});
  skip(20s);
  EXPECT_FALSE(listed("ShardMoveStalled"));
}

TEST_F(cluster_problems_test, members_that_cannot_be_changed) {
  start_store();
  const auto broken = broken_store();
  start_autopilot(broken);
  skip(80s);
  EXPECT_TRUE(listed("MembershipChangeFailing"));
  caf::anon_send_exit(broken, caf::exit_reason::kill);
  offer(roles::store_member(0, 1).name(), member(0));
  skip(10s);
  EXPECT_FALSE(listed("MembershipChangeFailing"));
}

TEST_F(cluster_problems_test, a_member_whose_record_was_never_readable_is_not_removed) {
  start_store();
  const auto key = policies::cluster::node_record_key(2);
  write(key, "{");
  const store::member_change add{{{store::member_change::kind::add_learner, 2}}};
  ASSERT_TRUE(ask<shared<store::command_response>>(shard, call_atom::value, share(store::command_request(add))));
  start_autopilot(member(0));
  const auto members_later = [&] {
    skip(10s);
    return ask<store::store_status>(shard, status_atom::value).value_or(store::store_status{}).members.size();
  };
  EXPECT_EQ(members_later(), 2U);
  commit({.success = {store::mvcc::delete_range_request{{key, {}}}}});
  EXPECT_EQ(members_later(), 1U);
}

TEST_F(cluster_problems_test, invalid_and_contradicting_raft_messages) {
  start_store();
  const auto heartbeat = [&](std::uint64_t term, std::uint64_t committed) {
    actors::notify(shard, peer_atom::value,
                   share(storage::raft::envelope{{2}, {1}, storage::raft::heartbeat{{term}, {committed}, 0, 0}}));
    run();
  };
  heartbeat(0, 0);
  EXPECT_TRUE(listed("PeerMessageInvalid"));
  EXPECT_FALSE(listed("ReplicaFailed"));
  heartbeat(9, 100);
  EXPECT_TRUE(listed("ReplicaFailed"));
}

TEST_F(cluster_problems_test, a_failed_cleanup) {
  const auto child = proxy::cleanup_child("proxy", env, [] { return std::vector<std::string>{"busy"}; });
  sys.spawn([child](caf::event_based_actor* parent) { child.make(parent); });
  run();
  EXPECT_TRUE(listed("CleanupFailed"));
}

} // namespace
} // namespace troupe::actors::cluster
