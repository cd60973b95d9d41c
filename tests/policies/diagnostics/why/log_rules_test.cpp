#include "tests/policies/diagnostics/why/logging_pod.hpp"

namespace troupe::policies::inspection {
namespace {

TEST_F(logging_pod, unexplained_errors_prevent_an_all_clear) {
  EXPECT_EQ(cause("502 Bad Gateway"), "none");
  EXPECT_FALSE(diagnose("502 Bad Gateway").healthy);
  EXPECT_EQ(diagnose("/d/x: disk full").log.lines.at(0), "/d/x: disk full");
  EXPECT_EQ(cause("sync failed"), "none");
  EXPECT_FALSE(diagnose("sync failed").healthy);
  EXPECT_TRUE(diagnose("5 passed, 0 failed").healthy);
}

TEST_F(logging_pod, the_severity_of_a_klog_line_overrides_its_words) {
  EXPECT_TRUE(diagnose(R"(I0105 08:55:43.274617 1 controller.go:150] "re-queuing" error="conflict")").healthy);
  EXPECT_FALSE(diagnose(R"(E0105 08:55:43.274617 1 controller.go:155] "re-queuing" error="conflict")").healthy);
}

TEST_F(logging_pod, an_unreadable_log_is_not_checked) {
  EXPECT_THAT(diagnose("ok").scope.checked, testing::HasSubstr("logs"));
  forbidden = {node_query::topic::log};
  EXPECT_THAT(diagnose("ok").scope.checked, testing::Not(testing::HasSubstr("logs")));
  EXPECT_THAT(diagnose("ok").scope.not_checked, testing::HasSubstr("logs"));
}

} // namespace
} // namespace troupe::policies::inspection
