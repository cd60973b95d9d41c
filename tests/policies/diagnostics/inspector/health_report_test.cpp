#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include "policies/diagnostics/inspector/health_report.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

health_report report_with(const std::vector<health::listed_problem>& problems) {
  api::json::array nodes;
  nodes.push_back(api::json::object{{"name", "a"}, {"problems", problem_documents(problems)}});
  return read_health_report({{"nodes", nodes}});
}

TEST(health_report, shows_the_cause_and_the_fix) {
  const auto report = report_with({{{"DiskFull", "/data", "no space", "Free some space."}}});
  EXPECT_EQ(health_text(report),
            "Problem: DiskFull on a, first seen 0s ago\n  Cause: /data: no space\n  Fix:   Free some space.\n");
  EXPECT_EQ(doctor::exit_status(doctor::check_health(report)), 1);
}

TEST(health_report, the_doctor_names_the_node_that_has_the_problem) {
  const health_report report{{{{"NodeRestarting", "nodes/c", "cause", "fix"}, "a"}}};
  EXPECT_EQ(doctor::check_health(report).at(0).message, "Node c has NodeRestarting (reported by a)");
}

TEST(health_report, warnings_and_incidents_do_not_fail_the_doctor) {
  const auto report = report_with({{{"WriteConflict", "", "", "", true}}, {{"ActorCrashed"}, "", "", false}});
  const auto is_warning = testing::Field(&doctor::finding::status, doctor::verdict::warning);
  EXPECT_THAT(doctor::check_health(report), testing::ElementsAre(is_warning, is_warning));
}

TEST(health_report, a_node_that_does_not_respond_is_not_healthy) {
  const auto silent = read_health_report(api::json::parse(R"({"nodes":[{"name":"b","error":"timeout"}]})").as_object());
  EXPECT_EQ(health_text(silent), "The health of b is unknown: timeout\n");
  EXPECT_EQ(doctor::exit_status(doctor::check_health(silent)), 2);
  EXPECT_EQ(health_text(report_with({})), "No health problems reported. Nodes checked: 1 of 1.\n");
}

} // namespace
} // namespace troupe::policies::inspection
