#include "policies/framework/tracing/latency.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

constexpr std::uint64_t us = 1'000, ms = 1'000 * us;

sync_counts hundred() {
  sync_counts c;
  for (int i = 0; i < 98; ++i) c.add({200 * us, 1, 100});
  c.add({125 * us, 0, 0});
  c.add({30 * ms, 64, 5'000});
  return c;
}

TEST(syncs, percentiles_are_of_steps_and_never_above_the_worst) {
  auto d = document(hundred());
  EXPECT_EQ(api::int_at(d, {"count"}), 100);
  EXPECT_GE(api::int_at(d, {"p50Ns"}), static_cast<std::int64_t>(200 * us));
  EXPECT_LT(api::int_at(d, {"p50Ns"}), static_cast<std::int64_t>(300 * us));
  EXPECT_EQ(api::int_at(d, {"worstNs"}), static_cast<std::int64_t>(30 * ms));
  EXPECT_EQ(api::int_at(d, {"entries"}), 162);
  EXPECT_EQ(api::int_at(d, {"entriesMax"}), 64);
  sync_counts one;
  one.add({200 * us, 1, 1});
  EXPECT_EQ(api::int_at(document(one), {"p99Ns"}), static_cast<std::int64_t>(200 * us));
  EXPECT_EQ(api::int_at(document(sync_counts{}), {"p99Ns"}), 0);
}

TEST(syncs, metrics_count_all_that_lies_below_a_bound) {
  auto text = sync_metrics({{0, hundred()}, {3, {}}});
  for (auto* line : {"_bucket{shard=\"0\",le=\"0.000125\"} 1\n", "_bucket{shard=\"0\",le=\"0.00025\"} 99\n",
                     "_bucket{shard=\"0\",le=\"0.016\"} 99\n", "_bucket{shard=\"0\",le=\"0.032\"} 100\n",
                     "_bucket{shard=\"0\",le=\"+Inf\"} 100\n", "_count{shard=\"3\"} 0\n",
                     "troupe_disk_wal_fsync_entries_total{shard=\"0\"} 162\n"})
    EXPECT_THAT(text, testing::HasSubstr(line));
  sync_counts slow;
  slow.add({20'000 * ms, 1, 1});
  EXPECT_THAT(sync_metrics({{0, slow}}), testing::HasSubstr("le=\"8.192\"} 0\n"));
}

} // namespace
} // namespace troupe::policies::inspection
