#include "policies/diagnostics/why/findings.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(findings, adds_a_reason_once_and_skips_ignored_warnings) {
  fake_api api;
  api.add("ConfigMap", "c");
  api.add("Event", "a", R"("type": "Warning", "reason": "Old", "involvedObject": {"uid": "c"})");
  api.add(
      "Event", "b",
      R"("type": "Warning", "reason": "New", "involvedObject": {"uid": "c"}, "lastTimestamp": "2026-01-01T00:00:00Z")");
  const auto e = api.evidence_of("cm/c");
  std::vector<reason> all;
  findings out(e, api.now, all);
  out.add_warning();
  out.add_warning();
  out.add_warning(std::array{std::string_view("New")});
  EXPECT_THAT(all, testing::ElementsAre(reason{"configmap/c", "New", "", planted, "shop"},
                                        reason{"configmap/c", "Old", "", planted, "shop"}));
}

} // namespace
} // namespace troupe::policies::inspection
