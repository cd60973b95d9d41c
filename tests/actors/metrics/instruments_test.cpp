#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/metrics/process.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::metrics {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(instruments, show_what_components_count_while_they_live) {
  instruments all;
  const family requests{"requests_total", "counter", "Requests."}, took{"took_seconds", "histogram", "Time."};
  auto one = all.count(requests, {{"verb", "GET"}});
  auto same = all.count(requests, {{"verb", "GET"}}), other = all.count(requests, {{"verb", "PUT"}});
  one->fetch_add(2);
  same->fetch_add(1);
  auto time = all.measure(took, {}, {0.1, 1});
  for (double seconds : {0.05, 0.1, 0.5, 7.0})
    time->observe(seconds);
  EXPECT_EQ(all.page(), "# HELP requests_total Requests.\n# TYPE requests_total counter\n"
                        "requests_total{verb=\"GET\"} 3\nrequests_total{verb=\"PUT\"} 0\n"
                        "# HELP took_seconds Time.\n# TYPE took_seconds histogram\n"
                        "took_seconds_bucket{le=\"0.1\"} 2\ntook_seconds_bucket{le=\"1\"} 3\n"
                        "took_seconds_bucket{le=\"+Inf\"} 4\ntook_seconds_sum 7.65\ntook_seconds_count 4\n");
  all.show_as({"level_seconds", "histogram", "Time."}, {{"of", "all"}}, time);
  EXPECT_THAT(all.page(), HasSubstr("\nlevel_seconds_count{of=\"all\"} 4\n"));
  EXPECT_THAT(all.page("took"), Not(HasSubstr("requests_total")));
  other.reset();
  EXPECT_THAT(all.page(), Not(HasSubstr("PUT")));
}

TEST(process_page, tells_what_this_process_uses) {
  auto text = process_page();
  for (auto* name : {"process_cpu_seconds_total ", "process_resident_memory_bytes ", "process_open_fds ",
                     "process_start_time_seconds "})
    EXPECT_THAT(text, HasSubstr(std::string("\n") + name));
}

} // namespace
} // namespace troupe::actors::metrics
