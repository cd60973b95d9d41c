#include "policies/api/schema/scalar.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

TEST(scalar, times_become_utc) {
  EXPECT_EQ(normal_time("2026-11-22T16:02:28Z", false), "2026-11-22T16:02:28Z");
  EXPECT_EQ(normal_time("2026-11-22T16:02:28.123456789-01:30", false), "2026-11-22T17:32:28Z");
  EXPECT_EQ(normal_time("2026-11-22T16:02:28.123456789Z", true), "2026-11-22T16:02:28.123456Z");
  EXPECT_EQ(normal_time("2026-02-30T00:00:00Z", false), std::nullopt);
  EXPECT_EQ(time_from_unix(0, 5000, true), "1970-01-01T00:00:00.000005Z");
  EXPECT_EQ(time_from_unix(INT64_MAX, 0, false), "9999-12-31T23:59:59Z");
  auto unix_form = time_to_unix("1970-01-01T00:01:00.5Z");
  ASSERT_TRUE(unix_form);
  EXPECT_EQ(unix_form->seconds, 60);
  EXPECT_EQ(unix_form->nanos, 500'000'000);
}

TEST(scalar, quantities_are_canonical) {
  EXPECT_EQ(normal_quantity("1000m"), "1");
  EXPECT_EQ(normal_quantity("0.5"), "500m");
  EXPECT_EQ(normal_quantity("1024Mi"), "1Gi");
  EXPECT_EQ(normal_quantity("x"), std::nullopt);
}

} // namespace
} // namespace troupe::policies::schema
