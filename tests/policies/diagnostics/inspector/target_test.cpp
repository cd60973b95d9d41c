#include "policies/diagnostics/inspector/target.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

TEST(target, a_type_has_many_names) {
  for (auto* text : {"pod/a", "pods/a", "po/a", "Pod/a", "PODS/a"}) {
    auto found = find_target(text);
    ASSERT_TRUE(found) << text;
    EXPECT_EQ(found->type->gvk.kind, "Pod") << text;
    EXPECT_EQ(found->name, "a");
  }
  for (auto* text : {"deploy/web", "deployment/web", "deployments.apps/web", "deployment.apps/web",
                     "deploy.v1.apps/web"})
    EXPECT_EQ(find_target(text)->type->gvk.kind, "Deployment") << text;
  EXPECT_EQ(find_target("pvc/data")->type->gvk.kind, "PersistentVolumeClaim");
}

TEST(target, what_names_no_object_is_refused_with_a_sentence) {
  EXPECT_EQ(find_target("web").error().message(),
            "\"web\" is not an object reference: use TYPE/NAME, such as pod/web-1");
  for (auto* text : {"", "/", "pod/", "/web", "deployment.batch/web"}) EXPECT_FALSE(find_target(text)) << text;
  EXPECT_EQ(find_target("unicorn/a").error().message(), "the server doesn't have a resource type \"unicorn\"");
}

TEST(target, paths_are_those_of_the_api) {
  EXPECT_EQ(path_of(*find_type("pods"), "shop", "web-1"), "/api/v1/namespaces/shop/pods/web-1");
  EXPECT_EQ(path_of(*find_type("pods"), "shop"), "/api/v1/namespaces/shop/pods");
  EXPECT_EQ(path_of(*find_type("pods"), ""), "/api/v1/pods");
  EXPECT_EQ(path_of(*find_type("nodes"), "shop", "n"), "/api/v1/nodes/n");
  EXPECT_EQ(path_of(*find_type("deploy"), "shop", "web"), "/apis/apps/v1/namespaces/shop/deployments/web");
}

TEST(target, components_know_an_object_by_its_type_namespace_and_name) {
  auto named = [](const char* text) { return noted_name(api::json::parse(text).as_object()); };
  EXPECT_EQ(named(R"({"kind": "Pod", "metadata": {"namespace": "shop", "name": "web-1"}})"), "pods/shop/web-1");
  EXPECT_EQ(named(R"({"kind": "Deployment", "metadata": {"namespace": "shop", "name": "web"}})"),
            "deployments.apps/shop/web");
  EXPECT_EQ(named(R"({"kind": "Node", "metadata": {"name": "host1"}})"), "nodes/host1");
  EXPECT_EQ(named(R"({"kind": "Unicorn"})"), "");
}

} // namespace
} // namespace troupe::policies::inspection
