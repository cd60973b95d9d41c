#include "policies/framework/load/pod_delays.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

using namespace std::chrono_literals;
const pod_delay_table::instant table_start{1h};

TEST(pod_delays, a_slow_step_is_listed_once_while_it_runs_and_for_a_while_afterwards) {
  pod_delay_table table;
  const container_step probe{"pods/a/web", "readiness probe", "container main"};
  table.end(table.begin({"pods/a/quick", "readiness probe", ""}, table_start), table_start + 10ms);
  const auto first = table.begin(probe, table_start);
  EXPECT_TRUE(table.report(table_start + 100ms).delays.empty());
  EXPECT_TRUE(table.report(table_start + 1s).delays.at(0).running);
  table.end(first, table_start + 3s);
  const auto second = table.begin(probe, table_start + 4s);
  const auto found = table.report(table_start + 5s).delays;
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].duration_ns, 3'000'000'000U);
  EXPECT_FALSE(found[0].running);
  table.end(second, table_start + 5s);
  EXPECT_TRUE(table.report(table_start + 35s).delays.empty());
}

TEST(pod_delays, many_steps_of_one_kind_are_counted_and_hide_no_other_kind) {
  pod_delay_table table;
  std::vector<std::uint64_t> ids{table.begin({"pods/a/web", "image pull", std::string(9000, 'x')}, table_start + 5s)};
  for (int i = 0; i < 2000; ++i)
    ids.push_back(table.begin({"pods/a/" + std::to_string(i), "init container", ""}, table_start));
  const auto found = table.report(table_start + 10s);
  ASSERT_EQ(found.delays.size(), pod_delay_table::reported_per_step + 1);
  EXPECT_EQ(found.delays.back().source.detail.size(), pod_delay_table::detail_bytes_max);
  EXPECT_EQ(found.delays.size() + found.omitted, ids.size());
  for (const auto id : ids)
    table.end(id, table_start + 10s);
  const auto ended = table.report(table_start + 10s);
  EXPECT_EQ(ended.delays.size() + ended.omitted, pod_delay_table::ended_max);
}

} // namespace
} // namespace troupe::policies::inspection
