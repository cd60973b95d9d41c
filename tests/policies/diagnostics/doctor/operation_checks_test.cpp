#include "policies/diagnostics/doctor/operation_checks.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::doctor {
namespace {

TEST(doctor_operations, the_tolerance_names_the_hosts_that_do_not_count) {
  const auto report = api::json::parse(R"({"toleratedFailures": 0, "limit": "2 of 3", "hasLeaders": true,
    "unready": [{"name": "b", "state": "impaired"}]})");
  const auto found = check_tolerance(report.as_object());
  EXPECT_EQ(found.status, verdict::warning);
  EXPECT_EQ(found.message, "The cluster tolerates 0 host failures (2 of 3); b is impaired");
}

TEST(doctor_operations, each_unfinished_operation_is_reported) {
  operation_reports reports;
  EXPECT_TRUE(unfinished_operations(reports).empty());
  reports.rotation = "ca --yes";
  reports.settings["phase"] = "RollingOut";
  reports.upgrade["nodes"] = api::json::parse(R"([{"name": "a", "running": {"sha256": "1"}},
    {"name": "b", "running": {"sha256": "2"}, "previous": {"sha256": "1"}}])");
  const auto found = unfinished_operations(reports);
  ASSERT_EQ(found.size(), 3U);
  EXPECT_EQ(found[0].fix, "Run 'troupe rotate ca --yes'.");
  EXPECT_EQ(found[2].message, "An upgrade is unfinished on a");
}

} // namespace
} // namespace troupe::policies::doctor
