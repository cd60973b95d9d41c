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

TEST(references, a_binding_in_use_may_list_the_accounts_of_optional_components) {
  const auto cause_with = [](std::string_view other_account) {
    fake_api api;
    api.add("ServiceAccount", "source").add("ServiceAccount", other_account).add("Role", "reader");
    api.add("RoleBinding", "b", R"("roleRef": {"kind": "Role", "name": "reader"},
      "subjects": [{"kind": "ServiceAccount", "name": "source"}, {"kind": "ServiceAccount", "name": "images"}])");
    return api.cause("rolebinding/b");
  };
  EXPECT_EQ(cause_with("ci/robot"), "none");
  EXPECT_THAT(cause_with("ci/images"), testing::HasSubstr("one of that name is in the namespace ci"));
}

TEST(references, a_url_in_the_environment_must_name_a_service_that_exists) {
  for (const auto& [url, is_missing] :
       {std::pair{"http://web-svc/api", true}, std::pair{"postgres://u:p@db.data.svc.cluster.local:5432/x", true},
        std::pair{"redis://db:6379", false}, std::pair{"http://localhost:80", false},
        std::pair{"https://example.com", false}, std::pair{"http://$(HOST)", false}, std::pair{"gs://bucket/x", false},
        std::pair{"http://", false}}) {
    fake_api api;
    api.ready_pod("db-0", "db")
        .add("Service", "db", R"("spec": {"selector": {"app": "db"}, "ports": [{"port": 6379}]})")
        .ready_pod("p", "web",
                   fmt::format(R"({{"containers": [{{"env": [{{"name": "URL", "value": "{}"}}]}}]}})", url));
    EXPECT_EQ(api.cause("pod/p") != "none", is_missing) << url;
  }
}

TEST(references, an_autoscaler_that_targets_itself_is_followed_only_to_the_limit) {
  fake_api api;
  api.add("HorizontalPodAutoscaler", "h", R"("spec": {"scaleTargetRef": {"apiVersion": "autoscaling/v2",
    "kind": "HorizontalPodAutoscaler", "name": "h"}})");
  EXPECT_EQ(flatten(api.evidence_of("hpa/h")).objects.size(), 7U);
}

} // namespace
} // namespace troupe::policies::inspection
