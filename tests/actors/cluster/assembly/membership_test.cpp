#include "actors/cluster/assembly/membership.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/framework/health/reporter.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/tools/store/scratch.hpp"

namespace troupe::actors::cluster {
namespace {

using namespace std::chrono_literals;
using policies::cluster::node_record;
using records = std::vector<node_record>;

class membership_test : public actor_fixture {
public:
  void start(node_record own, bool founder) {
    auto r = this->own(sys.spawn(membership, env, dir, membership_config{std::move(own), founder}));
    self->send(r, watch_atom::value, caf::actor_cast<caf::actor>(self));
    run();
  }
  /// The newest list that was told; empty if none was.
  std::optional<records> told() {
    std::optional<records> out;
    for (bool more = true; more;) {
      more = false;
      self->receive(
          [&](nodes_atom, shared<records>& all) {
            out = *all;
            more = true;
          },
          caf::after(0ms) >> [] {});
    }
    return out;
  }
  void write(const node_record& r) {
    store::mvcc::txn_request txn;
    store::mvcc::put_request put;
    put.key = policies::cluster::node_record_key(r.id);
    put.value = store::mvcc::make_bytes(policies::cluster::encode(r));
    txn.success.emplace_back(std::move(put));
    commit(std::move(txn));
  }
};

node_record node(std::uint64_t id, std::string address = "10.0.0.1") {
  return {.id = id,
          .name = "n" + std::to_string(id),
          .control_plane = true,
          .address = std::move(address),
          .link_port = 6440,
          .api_port = 6443,
          .pod_cidr = "10.244.0.0/24",
          .version = "1",
          .placed = policies::cluster::placement{policies::cluster::placeable_components}};
}

TEST_F(membership_test, the_first_node_writes_itself_down) {
  start_store();
  start(node(1), true);
  pass(50ms);
  auto all = told();
  ASSERT_TRUE(all);
  ASSERT_EQ(all->size(), 1u);
  auto expected = node(1);
  expected.joined = 1767225600; // The simulated clock.
  EXPECT_EQ(all->front(), expected);
}

TEST_F(membership_test, other_nodes_never_make_their_record) {
  start_store();
  start(node(2), false);
  pass(1s);
  EXPECT_EQ(told(), records{});
}

TEST_F(membership_test, a_node_that_moved_says_so_and_keeps_what_the_cluster_gave_it) {
  start_store();
  auto before = node(2, "10.0.0.2");
  before.joined = 7;
  before.pod_cidr = "10.244.9.0/24";
  write(before);
  auto now = node(2, "10.0.0.99");
  now.link_port = 7440;
  start(now, false);
  pass(50ms);
  auto expected = before;
  expected.address = "10.0.0.99";
  expected.link_port = 7440;
  EXPECT_EQ(told(), records{expected});
}

TEST_F(membership_test, a_record_of_an_older_release_gets_the_placement_of_its_roles) {
  start_store();
  auto before = node(2);
  before.placed.reset();
  write(before);
  start(node(2), false);
  pass(50ms);
  EXPECT_EQ(told(), records{node(2)});
}

TEST_F(membership_test, the_cluster_decides_the_components_and_the_node_what_it_disables) {
  using policies::cluster::component;
  start_store();
  auto stored = node(2);
  stored.place({component::store});
  write(stored);
  auto running = node(2);
  running.placed = policies::cluster::placement{policies::cluster::placeable_components, {component::dns}};
  start(running, false);
  pass(50ms);
  stored.placed = policies::cluster::placement{{component::store}, {component::dns}, 3};
  EXPECT_EQ(stored.api_port, 0);
  EXPECT_EQ(told(), records{stored});
}

TEST_F(membership_test, a_removed_node_stays_removed) {
  start_store();
  auto removed = node(2, "10.0.0.2");
  removed.removed = true;
  write(removed);
  start(node(2, "10.0.0.99"), false);
  pass(50ms);
  EXPECT_EQ(told(), records{removed});
}

TEST_F(membership_test, changes_are_told_to_all_subscribers) {
  start_store();
  start(node(1), true);
  pass(50ms);
  (void)told();
  write(node(2));
  pass(50ms);
  auto all = told();
  ASSERT_TRUE(all);
  EXPECT_EQ(all->size(), 2u);
  pass(1min);
  EXPECT_FALSE(told()) << "nothing has changed";
}

TEST_F(membership_test, a_node_whose_record_becomes_unreadable_stays_a_member) {
  start_store();
  write(node(2));
  start(node(2), false);
  pass(50ms);
  store::mvcc::txn_request damage;
  damage.success.emplace_back(
      store::mvcc::put_request{.key = policies::cluster::node_record_key(2), .value = store::mvcc::make_bytes("{")});
  commit(std::move(damage));
  pass(50ms);
  EXPECT_EQ(told(), records{node(2)});
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "NodeRecordUnreadable");
  write(node(2));
  pass(50ms);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(membership_test, damaged_records_are_passed_over) {
  start_store();
  store::mvcc::txn_request txn;
  store::mvcc::put_request put;
  put.key = policies::cluster::node_record_key(3);
  put.value = store::mvcc::make_bytes("{");
  txn.success.emplace_back(std::move(put));
  commit(std::move(txn));
  write(node(2));
  start(node(2), false);
  pass(50ms);
  EXPECT_EQ(told(), records{node(2)});
}

TEST_F(membership_test, a_record_that_is_unreadable_at_the_start_comes_from_the_roster) {
  const tools::store::test::scratch data;
  ASSERT_TRUE(link::save_nodes(data / "roster.json", {node(3), node(4)}));
  start_store();
  write(node(2));
  commit({.success = {store::mvcc::put_request{.key = policies::cluster::node_record_key(3),
                                               .value = store::mvcc::make_bytes("{")}}});
  const auto follower = own(sys.spawn(membership, env, dir, membership_config{node(2), false, data / "roster.json"}));
  self->send(follower, watch_atom::value, caf::actor_cast<caf::actor>(self));
  pass(50ms);
  EXPECT_EQ(told(), (records{node(2), node(3)}));
}

} // namespace
} // namespace troupe::actors::cluster
