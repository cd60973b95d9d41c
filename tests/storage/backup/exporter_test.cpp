#include "storage/backup/writer.hpp"
#include "storage/engine/memory_engine.hpp"
#include "storage/mvcc/state.hpp"
#include "tests/storage/backup/fixture.hpp"

namespace troupe::storage::backup {
namespace {

/// A state that is written to while it is exported.
struct store {
  std::shared_ptr<engine::engine> files{engine::open_memory({.families = mvcc::state::families()})};
  std::unique_ptr<mvcc::state> kv = std::move(*mvcc::state::open(files));
  std::uint64_t index = 0;

  void apply(const mvcc::command& c) {
    ASSERT_TRUE(kv->apply(++index, 1, c).answer.has_value());
    ASSERT_TRUE(kv->commit().has_value());
  }
  void put(const std::string& key, const std::string& value, mvcc::lease_id lease = 0) {
    apply(mvcc::txn_request{
      .success = {mvcc::put_request{.key = key, .value = mvcc::make_bytes(value), .lease = lease}}});
  }
  void remove(const std::string& key) {
    apply(mvcc::txn_request{.success = {mvcc::delete_range_request{.keys = {key, {}}}}});
  }
  [[nodiscard]] source now(std::uint32_t id = 0) const { return {{id, kv->current()}, *kv->snapshot()}; }
};

std::string all_of(exporter& e, std::size_t piece_max = 1 << 20) {
  std::string out;
  for (;;) {
    auto piece = e.next();
    EXPECT_TRUE(piece.has_value()) << piece.error().text();
    if (!piece || !*piece) return out;
    EXPECT_LE((*piece)->size(), piece_max);
    out += **piece;
  }
}
/// "key=value@revision/lease "
std::string content(const std::string& bytes) {
  reader r(test::from(bytes));
  EXPECT_TRUE(r.open().has_value());
  std::string out;
  for (;;) {
    auto e = r.next();
    EXPECT_TRUE(e.has_value()) << e.error().text();
    if (!e || !*e) return out;
    if (auto* s = std::get_if<shard>(&**e)) out += "#" + std::to_string(s->id) + " ";
    if (auto* l = std::get_if<lease>(&**e)) out += "lease" + std::to_string(l->id) + " ";
    if (auto* kv = std::get_if<mvcc::key_value>(&**e))
      out += kv->key + "=" + *kv->value + "@" + std::to_string(kv->mod_revision) +
             (kv->lease != 0 ? "/" + std::to_string(kv->lease) : "") + " ";
  }
}

TEST(exporter, has_the_newest_versions_of_what_is_there_with_its_leases) {
  store s;
  for (mvcc::lease_id id : {5, -1, 6}) s.apply(mvcc::lease_grant_request{id, 60});
  s.put("a", "1");
  s.put("b", "2", 5);
  s.put("c", "3", 5);
  s.put("a", "4");
  s.remove("b");
  exporter e({}, {s.now()});
  EXPECT_EQ(content(all_of(e)), "#0 lease5 lease6 lease-1 a=4@5 c=3@4/5 ");
}

TEST(exporter, what_is_written_meanwhile_is_not_in_it) {
  store s;
  for (int i = 100; i < 200; ++i) s.put("k" + std::to_string(i), "old");
  constexpr std::size_t piece = 300;
  exporter e({}, {s.now()}, piece);
  std::string bytes = **e.next();
  for (int i = 100; i < 250; ++i) s.put("k" + std::to_string(i), "new");
  for (int i = 150; i < 200; ++i) s.remove("k" + std::to_string(i));
  s.apply(mvcc::compact_request{s.kv->current()});
  while (*s.kv->scrub(1000)) {}
  bytes += all_of(e, 4 * piece);
  EXPECT_EQ(verify(test::from(bytes))->keys, 100U);
  EXPECT_EQ(content(bytes).find("new"), std::string::npos);
}

TEST(exporter, shards_follow_one_another_and_their_views_go_as_soon_as_they_are_read) {
  store one, two, three;
  one.put("a", std::string(1000, 'x'));
  three.put("c", std::string(1000, 'y'));
  std::vector<source> all{one.now(), two.now(2), three.now(7)};
  std::weak_ptr<const engine::view> first = all[0].state, last = all[2].state;
  exporter e({}, std::move(all), 100);
  std::string bytes;
  while (!first.expired()) bytes += **e.next();
  EXPECT_FALSE(last.expired());
  bytes += all_of(e);
  EXPECT_EQ(content(bytes), "#0 a=" + std::string(1000, 'x') + "@2 #2 #7 c=" + std::string(1000, 'y') + "@2 ");
}

TEST(exporter, a_state_that_does_not_decode_ends_it) {
  store s;
  engine::batch wrong;
  wrong.put(0, "not a troupe version", "x");
  ASSERT_TRUE(s.files->write(wrong, engine::durability::deferred).has_value());
  exporter e({}, {s.now()});
  EXPECT_EQ(e.next().error().text(), "reading or writing failed: a version key cannot be decoded");
}

} // namespace
} // namespace troupe::storage::backup
