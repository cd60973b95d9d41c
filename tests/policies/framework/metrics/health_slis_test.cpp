#include "policies/framework/metrics/exposition.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::metrics {
namespace {

TEST(HealthSlis, ReportsCurrentResultsAndTotals) {
  const auto page =
      health_slis({{"etcd", "readyz", false}}, {{"etcd", "readyz", true, 3}, {"etcd", "readyz", false, 1}});
  for (const auto* line : {R"(kubernetes_healthcheck{name="etcd",type="readyz"} 0)",
                           R"(kubernetes_healthchecks_total{name="etcd",status="success",type="readyz"} 3)",
                           R"(kubernetes_healthchecks_total{name="etcd",status="error",type="readyz"} 1)"})
    EXPECT_THAT(page, testing::HasSubstr(line));
}

} // namespace
} // namespace troupe::policies::metrics
