#include "actors/process/stopped_store.hpp"
#include "actors/store/member/shard_files.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "storage/mvcc/command.hpp"
#include "storage/raft/encoding.hpp"
#include "tests/tools/store/scratch.hpp"
#include "tools/backup/recover.hpp"
#include <gtest/gtest.h>
#include <sstream>

namespace troupe::tools::backup {

using actors::cluster::open_shard_of;

namespace {

namespace cluster = policies::cluster;
namespace mvcc = storage::mvcc;
namespace raft = storage::raft;

raft::entry entry(std::uint64_t index, raft::entry_kind kind, const std::string& data) {
  return {{3}, {index}, kind, std::make_shared<const std::string>(data)};
}
raft::entry put(std::uint64_t index, const std::string& key, const std::string& value) {
  mvcc::txn_request txn;
  mvcc::put_request p;
  p.key = key, p.value = mvcc::make_bytes(value);
  txn.success.emplace_back(std::move(p));
  return entry(index, raft::entry_kind::command, mvcc::encode(txn));
}
raft::entry three_voters(std::uint64_t index) {
  raft::configuration c;
  c.voters = {{1}, {2}, {3}};
  return entry(index, raft::entry_kind::configuration, raft::encode(c));
}
std::string record(std::uint64_t id, const std::string& name, bool control_plane = true) {
  return encode(cluster::node_record{.id = id, .name = name, .control_plane = control_plane});
}

/// The member 2 of three, which has heard of more than it knows to be committed.
void member(const std::string& path, raft::entries entries, std::uint64_t commit) {
  actors::store::store_config c;
  c.path = path, c.self = 2, c.join = true;
  auto files = actors::store::open_shard(c);
  ASSERT_TRUE(files.has_value()) << files.error().text();
  storage::log::record r;
  r.hard = raft::hard_state{{3}, {1}, {commit}};
  r.entries = std::move(entries);
  r.must_sync = true;
  ASSERT_TRUE((*files)->log->write({&r, 1}).has_value());
}

std::string value_of(mvcc::state& state, const std::string& key) {
  auto found = state.range({.keys = {key, {}}});
  return found && !found->kvs.empty() ? *found->kvs.front()->value : std::string("none");
}

TEST(recover, the_survivor_votes_alone_with_all_that_it_has) {
  store::test::scratch dir;
  const auto store = dir / "store";
  member(store,
         {three_voters(1), put(2, cluster::node_record_key(1), record(1, "a")),
          put(3, cluster::node_record_key(2), record(2, "b")), put(4, cluster::node_record_key(3), record(3, "c")),
          put(5, cluster::node_record_key(4), record(4, "w", false)), put(6, "/registry/nodes/a", "{}"),
          put(7, std::string(cluster::shard_map_key),
              R"({"format":1,"changes":4,"shards":[{"id":0,"founder":0},{"id":1,"founder":0}],"types":{},"moves":[]})"),
          put(8, "/registry/configmaps/default/last", "not yet confirmed")},
         7);
  member(store + "-1", {three_voters(1), put(2, "x", "y")}, 1);

  auto before = look_at_survivor(store, 2);
  ASSERT_TRUE(before.has_value()) << before.error();
  EXPECT_EQ(before->others, (std::vector<std::string>{"a", "c"}));
  EXPECT_EQ(before->shards, 2U);
  for (int time = 0; time < 2; ++time) { // A second time changes nothing.
    auto done = recover_store(store, 2);
    ASSERT_TRUE(done.has_value()) << done.error();
    EXPECT_EQ(done->others.size(), time == 0 ? 2U : 0U);
  }

  auto files = open_shard_of(store, 2);
  ASSERT_TRUE(files.has_value()) << files.error();
  auto& state = *(*files)->state;
  EXPECT_EQ(value_of(state, "/registry/configmaps/default/last"), "not yet confirmed");
  EXPECT_EQ(value_of(state, "/registry/nodes/a"), "none");
  for (auto [id, removed] : {std::pair(1, true), {2, false}, {3, true}, {4, false}})
    EXPECT_EQ(cluster::decode_node_record(value_of(state, cluster::node_record_key(std::uint64_t(id))))->removed,
              removed)
        << id;
  auto other = open_shard_of(store + "-1", 2);
  ASSERT_TRUE(other.has_value()) << other.error();
  EXPECT_EQ(value_of(*(*other)->state, "x"), "y");
  for (auto* f : {&*files, &*other}) {
    auto& log = *(**f).log;
    EXPECT_EQ(log.hard().commit, log.last_index());
    raft::configuration members;
    auto all = log.read(log.first_index(), log.last_index() + 1, 1 << 20);
    for (auto& e : *all)
      if (e.kind == raft::entry_kind::configuration) members = raft::decode_configuration(e.view()).value();
    EXPECT_EQ(members.voters, (std::vector<raft::server_id>{{2}}));
  }
}

std::string placed(std::uint64_t id, cluster::component_set components) {
  cluster::node_record out{.id = id, .name = std::to_string(id)};
  out.place(components);
  return encode(out);
}

TEST(recover, a_store_only_survivor_keeps_the_api_host_and_inherits_the_scheduler) {
  using cluster::component;
  store::test::scratch dir;
  const auto store = dir / "store";
  member(store,
         {three_voters(1), put(2, cluster::node_record_key(1), placed(1, {component::store, component::scheduler})),
          put(3, cluster::node_record_key(2), placed(2, {component::store})),
          put(4, cluster::node_record_key(4), placed(4, {component::apiserver}))},
         4);
  const auto done = recover_store(store, 2);
  ASSERT_TRUE(done.has_value()) << done.error();
  EXPECT_EQ(done->others, std::vector<std::string>{"1"});
  const auto files = open_shard_of(store, 2).value();
  const auto record_of = [&](std::uint64_t id) {
    return cluster::decode_node_record(value_of(*files->state, cluster::node_record_key(id))).value();
  };
  EXPECT_EQ(to_text(record_of(2).components()), "store,scheduler");
  EXPECT_FALSE(record_of(4).removed);
  EXPECT_GT(files->state->compacted(), 1'000'000) << "the API host must reload its caches";
}

TEST(recover, refuses_to_leave_a_cluster_without_an_api_server) {
  store::test::scratch dir;
  member(dir / "store",
         {three_voters(1), put(2, cluster::node_record_key(1), record(1, "a")),
          put(3, cluster::node_record_key(2), placed(2, {cluster::component::store}))},
         3);
  const auto done = recover_store(dir / "store", 2);
  ASSERT_FALSE(done.has_value());
  EXPECT_NE(done.error().message().find("copy ca.key and sa.key"), std::string::npos) << done.error();
}

TEST(recover, refuses_what_lacks_a_shard_and_what_is_no_node) {
  store::test::scratch dir;
  const auto store = dir / "store";
  member(
      store,
      {three_voters(1),
       put(2, std::string(cluster::shard_map_key),
           R"({"format":1,"changes":4,"shards":[{"id":0,"founder":0},{"id":1,"founder":0}],"types":{},"moves":[]})")},
      2);
  auto done = recover_store(store, 2);
  ASSERT_FALSE(done.has_value());
  EXPECT_NE(done.error().message().find("no replica of shard 1"), std::string::npos) << done.error();
  std::ostringstream out, err;
  EXPECT_NE(recover({dir / "nowhere", true}, out, err), 0);
  EXPECT_NE(err.str().find("is not a node's data directory"), std::string::npos) << err.str();
}

} // namespace
} // namespace troupe::tools::backup
