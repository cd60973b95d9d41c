#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(advice, the_first_of_the_deepest_reasons_is_the_cause) {
  std::vector<reason> reasons{{"job/j", "Running", "", planted}};
  EXPECT_EQ(root_cause(reasons), nullptr);
  for (const auto* code : {"NotReady", "ImagePullBackOff", "AnOperatorsOwn", "NodeNotReady"}) {
    reasons.push_back({"pod/a", code, "", planted});
    reasons.push_back({"pod/b", code, "", planted});
    EXPECT_EQ(root_cause(reasons), &reasons[reasons.size() - 2]) << code;
  }
}

TEST(advice, a_fix_names_the_object_and_depends_on_the_detail) {
  EXPECT_EQ(advice_for({"deployment/web", "Paused", "", planted, "shop"}).fix,
            "Run 'kubectl rollout resume deployment/web -n shop'.");
  EXPECT_THAT(advice_for({"pod/a", "CrashLoopBackOff", "", planted, {}, {}, {}, "OutOfMemory"}).fix,
              testing::HasSubstr("memory limit"));
  EXPECT_EQ(advice_for({"pod/a", "CrashLoopBackOff", "it exited with 137 (OOMKilled)", planted}).fix, "");
}

} // namespace
} // namespace troupe::policies::inspection
