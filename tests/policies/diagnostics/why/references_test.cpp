#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(references, a_binding_needs_its_role_and_its_service_accounts) {
  fake_api api;
  api.add("Role", "reader").add("RoleBinding", "b", R"("roleRef": {"kind": "Role", "name": "reader"}, "subjects": [
    {"kind": "User", "name": "u"}, {"kind": "ServiceAccount", "name": "robot", "namespace": "ci"}])");
  EXPECT_EQ(api.cause("rolebinding/b"),
            "rolebinding/b NotFound: its subject, serviceaccount/robot, does not exist in the namespace ci");
}

TEST(references, an_autoscaler_that_targets_itself_is_followed_only_to_the_limit) {
  fake_api api;
  api.add("HorizontalPodAutoscaler", "h", R"("spec": {"scaleTargetRef": {"apiVersion": "autoscaling/v2",
    "kind": "HorizontalPodAutoscaler", "name": "h"}})");
  EXPECT_EQ(flatten(api.evidence_of("hpa/h")).objects.size(), 7U);
}

} // namespace
} // namespace troupe::policies::inspection
