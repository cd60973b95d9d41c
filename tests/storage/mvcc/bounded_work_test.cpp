#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/txn_scan.hpp"
#include "tests/storage/engine/scratch.hpp"
#include "tests/storage/mvcc/fixture.hpp"
#include <algorithm>
#include <random>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

// These tests use RocksDB's own counters, because skipping deleted versions is work that a cursor's user cannot see.
namespace troupe::storage::mvcc {
namespace {

struct bounded_work_test : test::state_test {
  static constexpr std::size_t versions = 300, value_bytes = 4096;

  struct work {
    std::uint64_t bytes = 0, skipped = 0;
  };

  bounded_work_test() {
    engine_ = engine::open_rocksdb({.path = directory.file("state"), .families = state::families(), .forgetful = true})
                  .value();
    reopen();
  }
  ~bounded_work_test() override {
    kv.reset();
    engine_.reset();
  }

  static work work_of(const std::function<void()>& step) {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    auto& counters = *rocksdb::get_perf_context();
    counters.Reset();
    step();
    return {counters.iter_read_bytes, counters.internal_delete_skipped_count};
  }

  void update_loop() {
    for (std::size_t i = 0; i < versions; ++i)
      put("hot", value);
  }

  work compact_all() {
    constexpr std::size_t step_bytes = 10 * value_bytes;
    EXPECT_TRUE(apply(compact_request{kv->current()}).answer);
    work total;
    for (bool more = true; more;) {
      const auto step = work_of([&] { more = kv->scrub(64, step_bytes).value(); });
      EXPECT_LT(step.bytes, step_bytes + 3 * value_bytes);
      total = {total.bytes + step.bytes, total.skipped + step.skipped};
    }
    return total;
  }

  [[nodiscard]] int stored_versions() const {
    int count = 0;
    const auto cursor = engine_->scan(kv_family, {});
    for (cursor->seek({}); cursor->valid(); cursor->next())
      ++count;
    return count;
  }

  using key_versions = std::vector<std::pair<std::string, revision>>;

  key_versions read_pages(range_request request) {
    key_versions out;
    range_response page;
    largest_step = {};
    do {
      auto step = work_of([&] { page = kv->range(request).value(); });
      step.bytes += rocksdb::get_perf_context()->block_read_byte;
      largest_step = {std::max(largest_step.bytes, step.bytes), std::max(largest_step.skipped, step.skipped)};
      for (const auto& each : page.kvs)
        out.emplace_back(each->key, each->mod_revision);
    } while (next_page(request, page));
    return out;
  }

  work largest_step;
  engine::test::scratch directory;
  std::string value = std::string(value_bytes, 'v');
};

TEST_F(bounded_work_test, compaction_reads_each_version_twice) {
  update_loop();
  const auto done = compact_all();
  EXPECT_GT(done.bytes, versions * value_bytes);
  EXPECT_LT(done.bytes, 3 * versions * value_bytes);
  EXPECT_EQ(done.skipped, 0U);
  EXPECT_EQ(stored_versions(), 1);
  put("other", "");
  EXPECT_EQ(compact_all().skipped, 0U);
}

TEST_F(bounded_work_test, compaction_does_not_fill_the_block_cache) {
  update_loop();
  ASSERT_TRUE(kv->commit());
  ASSERT_TRUE(engine_->flush(/*wait=*/true));
  const auto before = engine_->memory().block_cache;
  compact_all();
  EXPECT_LT(engine_->memory().block_cache, before + (10 * value_bytes));
}

TEST_F(bounded_work_test, compaction_is_linear_for_a_key_that_is_deleted_and_recreated) {
  for (std::size_t i = 0; i < versions; ++i) {
    put("hot", value);
    remove("hot");
  }
  put("other", "");
  EXPECT_EQ(compact_all().skipped, 0U);
  EXPECT_EQ(stored_versions(), 1);
}

TEST_F(bounded_work_test, compaction_finishes_a_revision_that_needs_several_steps) {
  for (int i = 0; i < 50; ++i)
    put("k" + std::to_string(i), value);
  remove("k", "l");
  compact_all();
  EXPECT_EQ(stored_versions(), 50) << "a watch may still start at the removals";
  put("other", "");
  compact_all();
  EXPECT_EQ(stored_versions(), 1);
}

TEST_F(bounded_work_test, a_list_reads_only_the_newest_of_many_versions) {
  update_loop();
  EXPECT_LT(work_of([&] { all(); }).bytes, 2 * value_bytes);
  compact_all();
  EXPECT_EQ(work_of([&] { all(); }).skipped, 0U);
}

TEST_F(bounded_work_test, a_page_ends_at_its_size_limit) {
  for (int i = 0; i < 50; ++i)
    put("k" + std::to_string(i), value);
  const range_request request{
      .keys = key_range::prefix("k"), .limit = 40, .skip_count = true, .bytes_max = 3 * value_bytes};
  range_response page;
  EXPECT_LT(work_of([&] { page = kv->range(request).value(); }).bytes, 5 * value_bytes);
  EXPECT_EQ(page.kvs.size(), 3U);
  EXPECT_TRUE(page.more);
}

TEST_F(bounded_work_test, a_page_is_bounded_by_the_deleted_values_that_it_reads) {
  for (int i = 0; i < 200; ++i)
    put("k" + std::to_string(i), std::string(32 << 10, 'v'));
  remove("k", "l");
  put("kept", "");
  ASSERT_TRUE(kv->commit());
  ASSERT_TRUE(engine_->flush(true));
  const key_versions expected{{"kept", kv->current()}};
  range_request request{.keys = key_range::prefix("k"), .skip_count = true, .bytes_max = 32 << 10};
  for (const bool compacted : {false, true}) {
    SCOPED_TRACE(compacted);
    if (compacted) {
      ASSERT_TRUE(apply(compact_request{kv->current()}).answer);
      while (kv->scrub(64).value()) {
      }
      engine_->empty_cache();
    }
    request.bounded_scan = true;
    EXPECT_EQ(read_pages(request), expected);
    EXPECT_LT(largest_step.bytes, 2U << 20);
    request.bounded_scan = false;
    EXPECT_EQ(read_pages(request), expected);
    EXPECT_GT(largest_step.bytes, 4U << 20) << "other callers get no empty page";
  }
}

TEST_F(bounded_work_test, a_page_reads_no_large_values_of_other_tables_or_ranges) {
  constexpr std::size_t large_bytes = 100'000;
  for (int table = 0; table < 6; ++table) {
    put("lease", "");
    for (int i = 0; i < 3; ++i)
      put("secret" + std::to_string(i) + std::to_string(table), std::string(large_bytes, 'v'));
    ASSERT_TRUE(engine_->flush(true));
  }
  range_request request{
      .keys = key_range::prefix("secret"), .skip_count = true, .bytes_max = large_bytes, .bounded_scan = true};
  EXPECT_EQ(read_pages(request).size(), 18U);
  EXPECT_LT(largest_step.bytes, 5 * large_bytes) << "one value and the next, each counted as a block and as a value";
  request.keys = key_range::prefix("pod");
  EXPECT_TRUE(read_pages(request).empty());
  EXPECT_LT(largest_step.bytes, large_bytes);
}

TEST_F(bounded_work_test, the_ranges_of_a_transaction_share_one_limit) {
  for (int i = 100; i < 400; ++i)
    put("k" + std::to_string(i), value);
  ASSERT_TRUE(kv->commit());
  const auto fits = [&](const txn_request& txn) { return scans_less_than(*kv, txn, 50 * value_bytes).value(); };
  const range_request ten{.keys = key_range::prefix("k10")}, whole{.keys = key_range::prefix("k")};
  txn_request reads, comparison, outer;
  reads.success.emplace_back(ten);
  EXPECT_TRUE(fits(reads));
  reads.failure.assign(5, operation(ten));
  EXPECT_FALSE(fits(reads));
  comparison.compares.emplace_back().keys = whole.keys;
  outer.success.emplace_back(std::make_shared<const txn_request>(comparison));
  EXPECT_LT(work_of([&] { EXPECT_FALSE(fits(outer)); }).bytes, 60 * value_bytes);
}

TEST_F(bounded_work_test, single_keys_and_previous_values_count_toward_the_limit) {
  for (int i = 0; i < 10; ++i)
    put("k" + std::to_string(i), value);
  ASSERT_TRUE(kv->commit());
  const auto fits = [&](std::size_t count, const operation& op) {
    txn_request txn;
    txn.success.assign(count, op);
    return scans_less_than(*kv, txn, 5 * value_bytes).value();
  };
  EXPECT_TRUE(fits(4, range_request{.keys = {"k1", {}}}));
  EXPECT_FALSE(fits(6, range_request{.keys = {"k1", {}}}));
  EXPECT_TRUE(fits(6, range_request{.keys = {"k1", {}}, .keys_only = true}));
  EXPECT_FALSE(fits(6, put_request{.key = "k1", .value = make_bytes("v"), .prev_kv = true}));
  EXPECT_TRUE(fits(1, delete_range_request{.keys = key_range::prefix("k")}));
  EXPECT_FALSE(fits(1, delete_range_request{.keys = key_range::prefix("k"), .prev_kv = true}));
}

TEST_F(bounded_work_test, bounded_pages_equal_one_scan) {
  std::mt19937 random(1);
  for (int round = 0; round < 30; ++round) {
    const auto first = kv->current();
    for (int i = 0; i < 200; ++i) {
      const auto key = "k" + std::to_string(random() % (i % 2 == 0 ? 3 : 100)) + std::string(random() % 2, '\0');
      if (random() % 8 == 0)
        remove(key, key + "z");
      else
        put(key, value);
    }
    ASSERT_TRUE(engine_->flush(true));
    for (const auto at : {revision{0}, first, (first + kv->current()) / 2}) {
      range_request request{.keys = key_range::prefix("k"), .at = at};
      const auto expected = read_pages(request);
      request.skip_count = request.bounded_scan = true;
      request.keys_only = round % 2 == 0;
      request.bytes_max = std::size_t{1} << (random() % 16);
      ASSERT_EQ(read_pages(request), expected);
    }
    if (round % 3 == 0) compact_all();
  }
}

TEST_F(bounded_work_test, deleting_a_moved_type_resumes_where_it_stopped) {
  for (int i = 0; i < 50; ++i)
    put("k" + std::to_string(i), "");
  ASSERT_TRUE(apply(placement_request(fence_request{"k"})).answer);
  for (int step = 0; step < 5; ++step)
    EXPECT_EQ(work_of([&] { apply(placement_request(forget_request{"k", 10})); }).skipped, 0U);
  EXPECT_EQ(stored_versions(), 0);
}

TEST_F(bounded_work_test, the_size_of_a_deletion_step_includes_old_versions) {
  update_loop();
  for (int i = 0; i < 50; ++i)
    put("hot" + std::to_string(i), value);
  ASSERT_TRUE(apply(placement_request(fence_request{"h"})).answer);
  const auto step = [&](std::uint32_t keys_max) {
    return kv->keys_to_forget({"h", keys_max}, 10 * value_bytes).value();
  };
  EXPECT_LT(work_of([&] { EXPECT_EQ(step(64), 1U); }).bytes, 11 * value_bytes);
  apply(placement_request(forget_request{"h", 1}));
  EXPECT_EQ(work_of([&] { EXPECT_EQ(step(64), 9U); }).skipped, 0U);
  EXPECT_EQ(step(5), 5U);
}

TEST_F(bounded_work_test, a_read_of_one_key_at_a_revision_equals_a_scan_and_reads_one_value) {
  std::mt19937 random(1);
  const auto any_key = [&] { return std::string(1 + random() % 8, 'k'); };
  for (int i = 0; i < 1000; ++i) {
    if (random() % 4 == 0)
      remove(any_key());
    else
      put(any_key(), value + std::to_string(i));
    ASSERT_TRUE(engine_->flush(true));
    const auto key = any_key();
    const auto at = 1 + static_cast<revision>(random()) % kv->current();
    std::string found;
    ASSERT_LT(work_of([&] { found = list(key, "", at); }).bytes, 2 * value_bytes);
    ASSERT_EQ(found, list(key, key + zero, at));
  }
}

} // namespace
} // namespace troupe::storage::mvcc
