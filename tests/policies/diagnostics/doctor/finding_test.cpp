#include "policies/diagnostics/doctor/finding.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::doctor {
namespace {

TEST(doctor_finding, the_exit_status_is_zero_only_if_nothing_failed_or_was_skipped) {
  findings all{{"a", verdict::passed, ""}, {"b", verdict::warning, ""}};
  EXPECT_EQ(exit_status(all), 0);
  all.push_back({"c", verdict::skipped, ""});
  EXPECT_EQ(exit_status(all), 2);
  all.push_back({"d", verdict::failed, ""});
  EXPECT_EQ(exit_status(all), 1);
}

TEST(doctor_finding, reports_show_the_cause_and_the_fix) {
  const findings all{{"mtu", verdict::passed, "Fine"}, {"links", verdict::failed, "Down", "Start it.", "a\x1b\nb"}};
  EXPECT_EQ(report_text(all), "STATUS   CHECK         RESULT\n"
                              "passed   mtu           Fine\n"
                              "FAILED   links         Down\n"
                              "                       Detail: a  b\n"
                              "                       Fix: Start it.\n"
                              "\n1 passed, 0 with warnings, 1 failed, 0 skipped\n");
  EXPECT_EQ(report_document(all), api::json::parse(R"({
    "summary": {"passed": 1, "warning": 0, "failed": 1, "skipped": 0},
    "findings": [{"check": "mtu", "status": "passed", "message": "Fine"},
      {"check": "links", "status": "failed", "message": "Down", "detail": "a\u001b\nb", "fix": "Start it."}]})"));
}

TEST(doctor_finding, eight_bit_controls_are_escaped) {
  const findings all{{"links", verdict::failed, "\xc2\x9bJ"}};
  EXPECT_NE(report_text(all).find("\\x9bJ"), std::string::npos);
}

} // namespace
} // namespace troupe::policies::doctor
