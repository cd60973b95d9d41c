#include "policies/metrics/interface/history.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

using namespace std::chrono_literals;

std::string figure_of(const load_history& history, load_history::moment now, const char* name,
                      load_history::seconds span = 1h) {
  return api::json::serialize(history.document(now, span).at(name));
}

TEST(load_history, reads_the_requests_of_all_types_from_a_page) {
  auto got = read_request_totals(R"(# HELP apiserver_request_total Counter of 3
apiserver_request_total{code="200",resource="pods",verb="GET"} 7
apiserver_request_total{code="503",resource="nodes",verb="PUT"} 2
apiserver_request_duration_seconds_bucket{resource="pods",verb="GET",le="0.005"} 7
apiserver_request_duration_seconds_bucket{resource="pods",verb="GET",le="+Inf"} 7
apiserver_request_duration_seconds_sum{resource="pods",verb="GET"} 0.5
apiserver_request_duration_seconds_count{resource="pods",verb="GET"} 7
apiserver_request_duration_seconds_bucket{resource="nodes",verb="PUT",le="0.005"} 1
apiserver_request_duration_seconds_sum{resource="nodes",verb="PUT"} 3
apiserver_request_duration_seconds_count{resource="nodes",verb="PUT"} 2
)");
  EXPECT_EQ(got.all, 9);
  EXPECT_EQ(got.failed, 2);
  EXPECT_EQ(got.reads.count, 7);
  EXPECT_EQ(got.reads.seconds, 0.5);
  EXPECT_EQ(got.writes.count, 2);
  EXPECT_EQ(got.writes.seconds, 3);
  EXPECT_EQ(got.below, (std::map<double, double>{{0.005, 8}}));
}

TEST(load_history, tells_rates_and_latencies_between_readings) {
  load_history history;
  load_reading now;
  now.cpu_seconds = 100;
  history.add(0s, now);
  now.cpu_seconds = 130;
  now.memory_bytes = 4096;
  now.requests = {
      .all = 100, .failed = 1, .reads = {100, 0.2}, .writes = {}, .below = {{0.005, 90}, {0.025, 99}, {1, 100}}};
  history.add(60s, now);
  history.add(120s, now);
  EXPECT_EQ(figure_of(history, 121s, "ageMs"), "[61000,1000]");
  EXPECT_EQ(figure_of(history, 121s, "cpuMicroCores"), "[500000,0]");
  EXPECT_EQ(figure_of(history, 121s, "memoryBytes"), "[4096,4096]");
  EXPECT_EQ(figure_of(history, 121s, "requestsPerMinute"), "[100,0]");
  EXPECT_EQ(figure_of(history, 121s, "failuresPerMinute"), "[1,0]");
  EXPECT_EQ(figure_of(history, 121s, "readMeanUs"), "[2000,null]");
  EXPECT_EQ(figure_of(history, 121s, "writeMeanUs"), "[null,null]");
  EXPECT_EQ(figure_of(history, 121s, "p99Us"), "[25000,null]");
  EXPECT_EQ(figure_of(history, 121s, "ageMs", 30s), "[1000]");
}

TEST(load_history, a_counter_that_falls_gives_no_rate_below_zero) {
  load_history history;
  load_reading now;
  now.requests.all = 50;
  history.add(0s, now);
  history.add(60s, {});
  EXPECT_EQ(figure_of(history, 60s, "requestsPerMinute"), "[0]");
}

TEST(load_history, reads_often_at_first_and_keeps_twelve_hours_of_minutes) {
  load_history history;
  load_history::moment now = 5h;
  history.add(now, {});
  EXPECT_EQ(history.pause(), 2s);
  while (now < 48h)
    history.add(now += history.pause(), {});
  EXPECT_EQ(history.pause(), 60s);
  EXPECT_EQ(history.document(now, 100h).at("ageMs").as_array().size(), 720U);
}

} // namespace
} // namespace troupe::policies::metrics
