#include "policies/framework/health/problem_table.hpp"
#include "policies/framework/health/problems/component_unavailable.hpp"
#include "policies/framework/health/problems/node_not_removed.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::health {
namespace {

using namespace std::chrono_literals;

struct problem_table_test : testing::Test {
  problem_table table;
  const problem_table::owner first{1, "first"}, second{2, "second"};
  const problem_text full{"DiskFull", "/data", "no space", "Free some space."};
  const queueing::instant start{};
};

TEST_F(problem_table_test, a_problem_is_listed_once_until_all_its_actors_have_cleared_it) {
  EXPECT_TRUE(table.raise(first, full, {}, start));
  EXPECT_FALSE(table.raise(first, full, {}, start + 1s));
  EXPECT_FALSE(table.raise(second, full, {}, start + 2s));
  const auto listed = table.list(start + 48h);
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].count, 3U);
  EXPECT_EQ(listed[0].age, 48h);
  EXPECT_TRUE(table.clear(first.id, "DiskFull", "/other").empty());
  EXPECT_TRUE(table.clear(first.id, "DiskFull", "/data").empty());
  EXPECT_EQ(table.list(start).size(), 1U);
  EXPECT_EQ(table.clear(second.id).size(), 1U);
  EXPECT_TRUE(table.list(start).empty());
}

TEST_F(problem_table_test, a_success_restarts_the_grace_period) {
  EXPECT_FALSE(table.raise(first, full, 60s, start));
  EXPECT_TRUE(table.list(start + 2min).empty());
  EXPECT_TRUE(table.clear(first.id).empty());
  EXPECT_FALSE(table.raise(first, full, 60s, start + 2min));
  EXPECT_TRUE(table.raise(first, full, 60s, start + 3min));
}

TEST_F(problem_table_test, an_incident_outlives_its_actor_and_expires) {
  table.record(first, full, start);
  table.clear(first.id);
  EXPECT_FALSE(table.list(start + 59min).at(0).ongoing);
  EXPECT_TRUE(table.list(start + 1h).empty());
}

TEST_F(problem_table_test, a_flood_is_bounded_and_counted_and_hides_no_other_reason) {
  for (int i = 0; i < 500; ++i)
    table.raise(first, {"Flood", std::to_string(i), "", ""}, {}, start);
  EXPECT_TRUE(table.raise(first, full, {}, start));
  const auto listed = table.list(start);
  ASSERT_EQ(listed.size(), problem_table::subjects_max + 2);
  EXPECT_EQ(listed.back().subject, problem_table::overflow_subject);
  EXPECT_EQ(listed.back().count, 500 - problem_table::subjects_max);
}

TEST_F(problem_table_test, outside_text_becomes_one_short_valid_line) {
  const auto odd = "Ger\xe4t\n\x1b" + std::string(5000, 'x');
  const auto cause = table.raise(first, {"Odd", odd, odd, ""}, {}, start).value().cause;
  EXPECT_TRUE(cause.starts_with("Ger\uFFFDt  x"));
  EXPECT_LT(cause.size(), 2 * problem_table::text_bytes_max);
  EXPECT_EQ(table.clear(first.id, "Odd", odd).size(), 1U);
}

TEST(problem_catalog, a_fix_names_the_subject) {
  EXPECT_EQ(problem(node_not_removed, "nodes/a", "").fix, "Run 'troupe node remove a'.");
  EXPECT_EQ(problem(component_unavailable, "dns", "").fix,
            "Start its host, or run 'troupe component add dns --to HOST'.");
}

} // namespace
} // namespace troupe::policies::health
