#include "policies/diagnostics/inspector/table.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

constexpr std::uint64_t second = 1'000'000'000;

TEST(table, durations_are_short) {
  struct { std::uint64_t ns; std::string text; } cases[] = {
    {0, "0ns"},
    {870, "870ns"},
    {1'000, "1.0µs"},
    {12'400, "12µs"},
    {3'400'000, "3.4ms"},
    {999'600, "1.0ms"},
    {999'600'000, "1.0s"},
    {2'100'000'000, "2.1s"},
    {119 * second, "119s"},
    {300 * second, "5m"},
    {3 * 3600 * second, "3h"},
    {12 * 86400 * second, "12d"},
  };
  for (auto& c : cases) EXPECT_EQ(short_duration(c.ns), c.text) << c.ns;
}

TEST(table, sizes_are_short) {
  EXPECT_EQ(short_bytes(0), "0B");
  EXPECT_EQ(short_bytes(1023), "1023B");
  EXPECT_EQ(short_bytes(3482), "3.4Ki");
  EXPECT_EQ(short_bytes(120ULL << 20), "120Mi");
  EXPECT_EQ(short_bytes(~0ULL), "16777216Ti");
}

TEST(table, columns_line_up_by_what_is_seen) {
  EXPECT_EQ(rendered({{"A", "B"}, {"└─ x", "1"}, {"µ", "2"}}), "A     B\n└─ x  1\nµ     2\n");
  EXPECT_EQ(rendered({}), "");
}

TEST(table, a_row_has_as_many_cells_as_the_head) {
  actor_row r;
  r.actor = {.id = 5, .name = "pod", .roles = {"a", "b"}, .last_error = std::string(200, 'e')};
  for (auto& table : {tree_table({{"└─ ", r}}), top_table({r})}) {
    ASSERT_EQ(table.size(), 2U);
    EXPECT_EQ(table[0].size(), table[1].size());
    EXPECT_EQ(table[1].back().size(), 60U);
  }
  EXPECT_THAT(tree_table({{"└─ ", r}})[1], testing::Contains("└─ pod"));
  EXPECT_THAT(tree_table({{"└─ ", r}})[1], testing::Contains("a,b"));
}

TEST(table, an_actor_that_is_paused_looks_like_it) {
  actor_row r;
  r.actor = {.id = 5, .name = "pod", .paused = true};
  EXPECT_THAT(rendered(tree_table({{"└─ ", r}})), testing::HasSubstr("└─ PAUSED pod"));
  EXPECT_THAT(rendered(top_table({r})), testing::HasSubstr("PAUSED pod"));
}

TEST(table, names_are_shortened_until_the_figures_of_top_have_room) {
  std::vector<actor_row> rows(2);
  rows[0].node_name = "control-plane-1";
  rows[0].actor = {.id = 123, .name = "x", .label = "watch_cache/certificatesigningrequests.certificates.k8s.io",
                   .mailbox = 17, .age_ns = 5 * second, .last_error = std::string(50, 'e')};
  rows[1] = rows[0];
  rows[1].actor.label = "scheduler";
  auto cells = top_table(rows);
  fit_top(cells, 80);
  auto text = rendered(cells);
  EXPECT_LE(text.find("LAST ERROR"), 82U) << text;
  EXPECT_THAT(text, testing::HasSubstr("wat…/"));
  EXPECT_THAT(text, testing::HasSubstr("scheduler"));
  cells = top_table(rows);
  fit_top(cells, 300);
  EXPECT_EQ(cells, top_table(rows)) << "nothing is lost where there is room";
}

TEST(table, something_is_left_of_both_parts_of_a_short_name) {
  EXPECT_EQ(short_name("watch_cache/endpointslices", 30), "watch_cache/endpointslices");
  EXPECT_EQ(short_name("watch_cache/endpointslices", 12), "wat…/endpoi…");
  EXPECT_EQ(short_name("watch_cache/pods", 14), "watch_ca…/pods");
  EXPECT_EQ(short_name("a_long_name", 6), "a_lon…");
}

TEST(table, one_late_sync_ranks_below_an_actor_that_is_always_slow) {
  const message_timing once{.count = 40, .handler_p50_ns = second / 500, .handler_p99_ns = second / 2};
  const message_timing always{.count = 5, .handler_p50_ns = second / 10, .handler_p99_ns = second / 10};
  node_sample node{.name = "a", .window_ns = 20 * second};
  node.actors.push_back({.id = 1, .name = "log_writer", .recent = once});
  node.actors.push_back({.id = 2, .name = "scheduler", .recent = always});
  EXPECT_EQ(slow_actors_text(rows_of({}, {node})),
            "SLOW scheduler on a: handler p50 100ms, p99 100ms; queue p99 0ns\n"
            "spike log_writer (disk) on a: handler p50 2.0ms, p99 500ms; queue p99 0ns\n");
}

TEST(table, slow_actors_stand_out_from_busy_ones) {
  const message_timing lone{.count = 1, .handler_p50_ns = second / 10, .handler_p99_ns = second / 10};
  node_sample node{.name = "a", .window_ns = 20 * second};
  node.actors.push_back({.id = 1, .name = "busy", .recent = {.count = 90'000, .handler_p99_ns = 900}});
  node.actors.push_back({.id = 2, .name = "sparse", .recent = lone, .types = {{"put", lone}}, .slowest_type = "put"});
  node.actors.push_back({.id = 3, .name = "stuck", .running_ns = 3 * second, .running_type = "sync"});
  node.actors.push_back({.id = 4, .name = "held", .mailbox = 1, .waiting_ns = second});
  node.actors.push_back({.id = 5, .name = "kernel", .recent = lone, .has_own_thread = true});
  node.actors.push_back({.id = 6, .name = "burst", .recent = {.count = 50, .queue_p99_ns = second / 5}});
  const auto rows = rows_of({}, {read_node(document(node))});
  EXPECT_EQ(slow_actors_text(rows), "SLOW stuck on a: a handler has run for 3.0s: sync\n"
                                    "SLOW held on a: a message has waited for 1.0s (1 in the mailbox)\n"
                                    "SLOW sparse on a: handler p50 100ms, p99 100ms; queue p99 0ns\n");
  const auto types = type_table(rows_by_type(rows));
  ASSERT_EQ(types.size(), 3U);
  EXPECT_THAT(types[1], testing::Contains("100ms"));
  EXPECT_THAT(types[2], testing::Contains("run 3.0s"));
}

TEST(table, a_node_of_an_older_release_shows_its_lifetime_percentiles) {
  const actor_row row{.actor = {.name = "old", .p99_ns = second}};
  EXPECT_THAT(top_table({row})[1], testing::Contains("1.0s"));
  EXPECT_EQ(slow_actors_text({row}), "");
  EXPECT_THAT(actor_activity_text({}), testing::HasSubstr("does not support"));
}

} // namespace
} // namespace troupe::policies::inspection
