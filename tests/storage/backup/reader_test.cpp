#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/mvcc/codec.hpp"
#include "storage/snapshot/snapshot.hpp"
#include "tests/storage/backup/fixture.hpp"
#include <random>

namespace troupe::storage::backup {
namespace {

using test::from;

/// What reading all of it says: "ok" or the code's sentence.
std::string judge(const std::string& bytes) {
  auto r = verify(from(bytes));
  return r ? "ok" : std::string(describe(r.error().code));
}

/// All entries: "#shard:revision lease/ttl key@revision "
std::string rest_of(reader& r) {
  std::string out;
  for (;;) {
    auto e = r.next();
    if (!e) return e.error().text();
    if (!*e) return out;
    if (auto* s = std::get_if<shard>(&**e)) out += "#" + std::to_string(s->id) + ":" + std::to_string(s->revision);
    else if (auto* l = std::get_if<lease>(&**e)) out += std::to_string(l->id) + "/" + std::to_string(l->ttl_seconds);
    else out += std::get<mvcc::key_value>(**e).key.substr(0, 1) + "@" +
                std::to_string(std::get<mvcc::key_value>(**e).mod_revision);
    out += " ";
  }
}

TEST(reader, hands_out_what_was_written_whatever_the_size_of_the_reads) {
  auto bytes = test::sample();
  for (std::size_t step : {1, 7, 100'000}) {
    reader r(from(bytes, step));
    auto head = r.open();
    ASSERT_TRUE(head.has_value()) << head.error().text();
    EXPECT_EQ(*head, (header{1'700'000'000, "me"}));
    EXPECT_EQ(rest_of(r), "#0:9 7/60 -3/5 a@4 b@5 d@9 ");
    EXPECT_EQ(r.found().keys, 3U);
    EXPECT_EQ(r.found().leases, 2U);
    EXPECT_EQ(r.found().file_bytes, bytes.size());
    EXPECT_EQ(r.found().sha256, text::to_hex(bytes.substr(bytes.size() - 32)));
  }
}

TEST(reader, sums_up_each_shard) {
  auto bytes = test::shards();
  reader r(from(bytes));
  ASSERT_TRUE(r.open().has_value());
  EXPECT_EQ(rest_of(r), "#0:9 7/60 a@4 #1:2 #4:30 7/5 8/6 b@20 c@30 ");
  auto& found = r.found();
  ASSERT_EQ(found.shards.size(), 3U);
  EXPECT_EQ(found.shards[0].keys, 1U);
  EXPECT_EQ(found.shards[1].which, (shard{1, 2}));
  EXPECT_EQ(found.shards[1].keys + found.shards[1].leases, 0U);
  EXPECT_EQ(found.shards[2].keys, 2U);
  EXPECT_EQ(found.shards[2].leases, 2U);
  EXPECT_EQ(found.keys, 3U);
  EXPECT_NE(found.shards[0].hash, found.shards[2].hash);
  EXPECT_GT(found.shards[2].bytes, found.shards[0].bytes);
}

/// As the version before wrote it: the revision in the header, and no record of the shard.
TEST(reader, reads_the_format_of_one_shard) {
  std::string bytes(first_line_of_one), payload;
  auto chunk = [&, n = 0U](snapshot::chunk_kind kind) mutable {
    bytes += snapshot::frame(kind, n++, payload);
    payload.clear();
  };
  mvcc::writer out(payload);
  out.signed_number(9);
  out.signed_number(1'700'000'000);
  chunk(snapshot::chunk_kind::begin);
  writer w({});
  payload = std::string("\x01\x0e\x78", 3); // Lease 7 with 60 seconds.
  auto sum = engine::crc32c(payload);
  chunk(snapshot::chunk_kind::data);
  for (std::uint64_t n : {std::uint64_t(1), std::uint64_t(0), std::uint64_t(sum)}) out.number(n);
  chunk(snapshot::chunk_kind::end);
  bytes.resize((bytes.size() + block_bytes - 1) / block_bytes * block_bytes);
  text::sha256_hasher d;
  d.add(bytes);
  bytes += d.finish();
  reader r(from(bytes));
  EXPECT_EQ(*r.open(), (header{1'700'000'000, ""}));
  EXPECT_EQ(rest_of(r), "#0:9 7/60 ");
  EXPECT_EQ(r.found().shards.at(0).hash, sum);
}

TEST(reader, an_empty_store_has_a_backup_too) {
  test::alone w;
  w.end();
  EXPECT_EQ(judge(w.take()), "ok");
}

TEST(reader, the_hash_is_that_of_the_content_and_not_of_the_moment) {
  auto hash = [](std::int64_t when, std::size_t chunk) {
    test::alone w({.taken_seconds = when}, chunk);
    for (auto* k : {"a", "b", "c"}) w.add(test::key_of(k, "v", 4));
    w.end();
    auto bytes = w.take();
    return verify(from(bytes))->hash;
  };
  EXPECT_EQ(hash(1, 10), hash(2, 1000));
}

TEST(reader, refuses_what_is_cut_at_any_byte) {
  auto bytes = test::sample();
  for (std::size_t n = 0; n < bytes.size(); ++n) {
    auto verdict = judge(bytes.substr(0, n));
    EXPECT_EQ(verdict, n < 14 ? "this is not a troupe backup" : "the backup is truncated") << n;
  }
  EXPECT_EQ(judge(bytes + "x"), "the backup is damaged");
}

TEST(reader, refuses_a_change_of_any_byte) {
  auto bytes = test::sample();
  for (std::size_t n = 0; n < bytes.size(); ++n) {
    auto wrong = bytes;
    wrong[n] = static_cast<char>(wrong[n] ^ 0x10);
    EXPECT_NE(judge(wrong), "ok") << n;
  }
}

TEST(reader, tells_foreign_and_newer_files_apart_from_damaged_ones) {
  EXPECT_EQ(judge("hello"), "this is not a troupe backup");
  EXPECT_EQ(judge("troupe-backup 3\n whatever it is"), "the backup was written by a newer version of troupe");
  std::string bbolt(4096, '\0');
  bbolt.replace(16, 4, "\xed\xda\x0c\xed");
  EXPECT_EQ(verify(from(bbolt)).error().text(), "this is not a troupe backup: it is a snapshot of etcd");
  auto newer = test::sample();
  newer[16 + 4] = 2; // The version of the first chunk.
  EXPECT_EQ(judge(newer), "the backup was written by a newer version of troupe");
}

TEST(reader, refuses_records_that_make_no_sense) {
  struct {
    const char* name;
    std::function<void(writer&)> add;
  } cases[] = {
    {"keys out of order", [](writer& w) { w.add(test::key_of("b", "", 1)), w.add(test::key_of("a", "", 1)); }},
    {"a key twice", [](writer& w) { w.add(test::key_of("a", "", 1)), w.add(test::key_of("a", "", 1)); }},
    {"a lease behind the keys", [](writer& w) { w.add(test::key_of("a", "", 1)), w.add(lease{1, 1}); }},
    {"a key beyond the revision", [](writer& w) { w.add(test::key_of("a", "", 10)); }},
    {"an empty key", [](writer& w) { w.add(test::key_of("", "", 1)); }},
    {"a lease without a number", [](writer& w) { w.add(lease{0, 1}); }},
    {"shards out of order", [](writer& w) { w.add(shard{2, 1}), w.add(shard{1, 1}); }},
    {"a shard twice", [](writer& w) { w.add(shard{0, 9}); }},
    {"a shard without a revision", [](writer& w) { w.add(shard{1, 0}); }},
  };
  for (auto& c : cases) {
    test::alone w;
    c.add(w);
    w.end();
    EXPECT_EQ(judge(w.take()), "the backup is damaged") << c.name;
  }
  writer w({});
  w.add(test::key_of("a", "", 1));
  w.end();
  EXPECT_EQ(verify(from(w.take())).error().text(), "the backup is damaged: a record does not belong to any shard");
}

TEST(reader, survives_noise) {
  std::mt19937 random(7);
  auto good = test::sample();
  for (int i = 0; i < 2000; ++i) {
    auto bytes = good;
    for (auto n = 1 + random() % 8; n > 0; --n) bytes[random() % bytes.size()] = static_cast<char>(random());
    if (random() % 4 == 0) bytes.resize(random() % bytes.size());
    EXPECT_TRUE(bytes == good || judge(bytes) != "ok") << i;
  }
}

TEST(reader, passes_on_why_the_file_could_not_be_read) {
  auto r = verify([](char*, std::size_t) -> error_or<std::size_t> {
    return tl::make_unexpected("the disk is gone");
  });
  EXPECT_EQ(r.error().text(), "reading or writing failed: the disk is gone");
}

} // namespace
} // namespace troupe::storage::backup
