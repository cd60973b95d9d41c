#include "actors/process/stopped_store.hpp"
#include "actors/store/member/shard_files.hpp"
#include "storage/backup/reader.hpp"
#include "storage/raft/encoding.hpp"
#include "tests/tools/store/scratch.hpp"
#include <cstring>
#include <gtest/gtest.h>

namespace troupe::tools::backup {

using actors::cluster::open_stopped, actors::cluster::stopped_store;

namespace {

namespace mvcc = storage::mvcc;
namespace raft = storage::raft;

raft::entry put(std::uint64_t index, const std::string& key, const std::string& value = "v") {
  auto data = mvcc::encode(mvcc::command(
    mvcc::txn_request{.success = {mvcc::put_request{.key = key, .value = mvcc::make_bytes(value)}}}));
  return {{1}, {index}, raft::entry_kind::command, std::make_shared<const std::string>(std::move(data))};
}

/// A store whose log holds entries that its state has not seen.
void write_log(const std::string& dir, raft::entries entries, std::uint64_t commit) {
  actors::store::store_config c;
  c.path = dir;
  auto files = actors::store::open_shard(c);
  ASSERT_TRUE(files.has_value()) << files.error().text();
  storage::log::record r;
  r.hard = raft::hard_state{{1}, {1}, {commit}};
  r.entries = std::move(entries);
  r.must_sync = true;
  ASSERT_TRUE((*files)->log->write({&r, 1}).has_value());
}

/// The keys of each shard, or the error.
std::string keys_of(const std::string& dir, std::uint64_t own = 1) {
  auto found = open_stopped(dir, own);
  if (!found) return found.error().message();
  storage::backup::exporter file({}, std::move(found->shards));
  std::string bytes, out;
  while (auto piece = *file.next()) bytes += *piece;
  std::size_t at = 0;
  storage::backup::reader r([&](char* to, std::size_t max) -> error_or<std::size_t> {
    auto n = std::min(max, bytes.size() - at);
    std::memcpy(to, bytes.data() + at, n);
    at += n;
    return n;
  });
  if (!r.open()) return "no header";
  for (;;) {
    auto e = r.next();
    if (!e) return e.error().text();
    if (!*e) return out;
    if (auto* kv = std::get_if<mvcc::key_value>(&**e)) out += kv->key;
    else if (std::get<storage::backup::shard>(**e).id != 0) out += " | ";
  }
}

TEST(stopped_store, a_member_that_decides_alone_has_committed_what_it_has_written) {
  store::test::scratch dir;
  write_log(dir / "d", {put(1, "a"), put(2, "b")}, 1);
  EXPECT_EQ(keys_of(dir / "d"), "ab") << "the commit index on disk is only a hint";
  EXPECT_EQ(keys_of(dir / "d"), "ab") << "and a backup changes nothing";
}

TEST(stopped_store, one_of_several_members_knows_only_what_the_log_calls_committed) {
  store::test::scratch dir;
  raft::configuration three{.voters = {{1}, {2}, {3}}};
  raft::entry members{{1}, {1}, raft::entry_kind::configuration,
                      std::make_shared<const std::string>(raft::encode(three))};
  write_log(dir / "d", {members, put(2, "a"), put(3, "b")}, 2);
  EXPECT_EQ(keys_of(dir / "d"), "a");
}

TEST(stopped_store, who_follows_the_only_voter_knows_no_more_than_the_log_calls_committed) {
  store::test::scratch dir;
  write_log(dir / "d", {put(1, "a"), put(2, "b")}, 1);
  EXPECT_EQ(keys_of(dir / "d", 2), "a");
}

TEST(stopped_store, more_keys_than_a_page_are_all_there) {
  store::test::scratch dir;
  raft::entries many;
  std::string expected;
  for (std::uint64_t i = 1; i <= 600; ++i) {
    many.push_back(put(i, "k" + std::to_string(1000 + i)));
    expected += "k" + std::to_string(1000 + i);
  }
  write_log(dir / "d", std::move(many), 0);
  EXPECT_EQ(keys_of(dir / "d"), expected);
}

/// A map of two shards, with what is to stand in it.
std::string map_with(const std::string& types, const std::string& moves = {}) {
  return R"({"format":1,"changes":1,"shards":[{"id":0,"founder":0},{"id":1,"founder":0}],"types":{)" + types +
         R"(},"moves":[)" + moves + "]}";
}

TEST(stopped_store, has_all_its_shards) {
  store::test::scratch dir;
  write_log(dir / "s", {put(1, "/troupe/shards", map_with(R"("pods":{"shard":1,"since":3,"until":8,"moves":1})"))}, 1);
  EXPECT_EQ(keys_of(dir / "s"), "there is no store in " + dir / "s-1");
  write_log(dir / "s-1", {put(1, "/registry/pods/a")}, 1);
  EXPECT_NE(keys_of(dir / "s").find("replica of shard 1 had not received pods"), std::string::npos)
      << keys_of(dir / "s");
  write_log(dir / "s-1", {put(2, "/registry/pods/b")}, 2);
  EXPECT_EQ(keys_of(dir / "s"), "/troupe/shards | /registry/pods/a/registry/pods/b");
}

TEST(stopped_store, one_with_a_type_between_two_shards_is_refused) {
  store::test::scratch dir;
  auto move = R"({"type":"pods","from":0,"to":1,"phase":"copying","fence":8})";
  write_log(dir / "s", {put(1, "/troupe/shards", map_with("", move))}, 1);
  EXPECT_NE(keys_of(dir / "s").find("pods is being moved from shard 0 to 1"), std::string::npos) << keys_of(dir / "s");
}

} // namespace
} // namespace troupe::tools::backup
