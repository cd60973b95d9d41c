#include "tests/actors/store/shards/scene.hpp"

/// The member of a volatile shard, where there is one process.
namespace troupe::actors::shards {
namespace {

using namespace std::chrono_literals;
const api::group_resource things{"", "configmaps"};

struct lives : sharded<actor_fixture> {
  void start() {
    start_shards();
    start_store();
    write_map(with_volatile_shard(*map()));
    pass(3s);
  }
  const policies::cluster::volatile_group& group() {
    last = map();
    return *last->find(1)->in_memory;
  }
  std::int64_t write(const std::string& name) {
    store::mvcc::txn_request txn;
    store::mvcc::put_request p;
    p.key = api::storage_key(things, {"a", name});
    p.value = store::mvcc::make_bytes("{}");
    txn.success.emplace_back(std::move(p));
    auto done = ask<shared<store::mvcc::txn_response>>(member(1), write_atom::value, share(std::move(txn)));
    return done ? (*done)->header_revision : 0;
  }
  void end_member() {
    caf::anon_send_exit(member(1), caf::exit_reason::kill);
    pass(5s);
  }
  shared<shard_map> last;
};

TEST_F(lives, an_actor_that_ends_forgets_nothing_but_a_member_that_is_opened_again_does) {
  start();
  EXPECT_EQ(group().losses, 0);
  auto first = write("a");
  EXPECT_GT(first, 0);
  end_member();
  EXPECT_EQ(keys(1, things), 1) << "the process has it still";
  EXPECT_EQ(group().losses, 0);
  end_member(); // Twice in a short time: it is opened anew.
  EXPECT_EQ(group().losses, 1);
  EXPECT_EQ(keys(1, things), 0);
  EXPECT_GT(write("b"), first + policies::cluster::revisions_step / 2) << "above whatever was handed out";
}

TEST_F(lives, more_revisions_are_reserved_for_a_type_that_comes_from_far_ahead) {
  start();
  store::mvcc::placement_request ahead(store::mvcc::advance_request{1'000'000'000});
  ask<shared<store::command_response>>(shard, call_atom::value, share(store::command_request(ahead)));
  put(things, "a", "one");
  write_map(*with_move(*map(), "configmaps", 1, policies::cluster::loss::accepted));
  for (int i = 0; i < 300 && !map()->moves.empty(); ++i) pass(100ms);
  EXPECT_TRUE(map()->moves.empty()) << encode(*map());
  EXPECT_EQ(keys(1, things), 1);
  EXPECT_GT(write("two"), 1'000'000'000);
  EXPECT_GT(group().reserved, 1'000'000'000 + policies::cluster::revisions_margin);
}

// Each write of the map restarts a running move, and the leader repeats its ballot twice per second.
TEST_F(lives, a_repeated_ballot_writes_the_map_only_before_a_change_of_voters) {
  start();
  const auto leader = *member_of(group(), 1);
  const auto revision_after = [&](const policies::cluster::ballot& ballot) {
    EXPECT_TRUE(ask<bool>(keeper, store::ballot_atom::value, std::uint32_t{1}, ballot).value());
    const auto found = ask<shared<store::mvcc::range_response>>(shard, list_atom::value, share(map_range()));
    return found.value()->kvs.at(0)->mod_revision;
  };
  const policies::cluster::ballot steady{leader, 7, {{leader}}}, changing{leader, 7, {{leader}, {leader, leader + 1}}};
  EXPECT_EQ(revision_after(steady), revision_after(steady));
  EXPECT_NE(revision_after(changing), revision_after(changing));
}

TEST_F(lives, a_leader_of_another_time_may_not_change_the_voters) {
  start();
  auto leader = *member_of(group(), 1);
  auto told = [&](std::uint64_t who, std::uint64_t term) {
    policies::cluster::ballot b{who, term, {{who}}};
    auto noted = ask<bool>(keeper, store::ballot_atom::value, std::uint32_t{1}, b);
    return noted && *noted;
  };
  EXPECT_TRUE(told(leader, 7));
  EXPECT_FALSE(told(policies::cluster::member_id(1, 0), 9));
  auto allowed = ask<std::vector<std::uint64_t>>(keeper, store::member_atom::value, std::uint32_t{1});
  ASSERT_TRUE(allowed);
  EXPECT_TRUE(allowed->empty()) << "nobody has told which nodes there are";
}

} // namespace
} // namespace troupe::actors::shards
