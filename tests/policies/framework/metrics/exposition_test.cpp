#include "policies/framework/metrics/exposition.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::metrics {
namespace {

using testing::HasSubstr;

TEST(exposition, escapes_values_and_leaves_out_empty_families) {
  exposition e;
  e.family("none", "gauge", "Nothing.");
  e.family("some", "gauge", "Something.");
  e.add({{"path", "a\\b\"c\n"}}, 0.25);
  EXPECT_EQ(std::move(e).text(), "# HELP some Something.\n# TYPE some gauge\nsome{path=\"a\\\\b\\\"c\\n\"} 0.25\n");
}

TEST(exposition, buckets_of_a_histogram_add_up) {
  exposition e;
  e.family("took", "histogram", "Time.");
  e.histogram({{"verb", "GET"}}, {0.1, 1}, {2, 1, 4}, 12.5);
  EXPECT_THAT(std::move(e).text(), HasSubstr("took_bucket{verb=\"GET\",le=\"0.1\"} 2\n"
                                             "took_bucket{verb=\"GET\",le=\"1\"} 3\n"
                                             "took_bucket{verb=\"GET\",le=\"+Inf\"} 7\n"
                                             "took_sum{verb=\"GET\"} 12.5\ntook_count{verb=\"GET\"} 7\n"));
}

} // namespace
} // namespace troupe::policies::metrics
