#include "policies/apiserver/authorization/default_roles.hpp"
#include "policies/apiserver/authorization/authorizer.hpp"
#include <gtest/gtest.h>
#include <set>

namespace troupe::policies::authorization {

namespace {

const user anonymous{.name = "system:anonymous", .groups = {"system:unauthenticated"}};
const user account{.name = "system:serviceaccount:d:s",
                   .groups = {"system:serviceaccounts", "system:serviceaccounts:d", "system:authenticated"}};
const user person{.name = "jane", .groups = {"system:authenticated"}};

std::string resource_of(const api::json::object& object) {
  auto kind = api::string_at(object, {"kind"});
  return kind == "Role" ? "roles" : kind == "ClusterRole" ? "clusterroles"
       : kind == "RoleBinding" ? "rolebindings" : "clusterrolebindings";
}

role_index stored() {
  role_index out;
  for (auto& object : default_objects()) out.put(resource_of(object), *api::object::make(object));
  return out;
}

/// The same before and after the objects are in the store.
class default_roles : public testing::TestWithParam<bool> {
protected:
  role_index index = stored();
  bool may(const attributes& request) const {
    return authorize(request, {GetParam() ? &index : nullptr, nullptr}).outcome == decision::allow;
  }
  bool may_get(const user& who, std::string path) const { return may({.who = who, .verb = "get", .path = path}); }
};
INSTANTIATE_TEST_SUITE_P(stored, default_roles, testing::Bool());

TEST_P(default_roles, anonymous_sees_health_and_version_only) {
  for (auto path : {"/healthz", "/livez", "/readyz", "/version"}) EXPECT_TRUE(may_get(anonymous, path)) << path;
  for (auto path : {"/", "/api", "/apis", "/metrics", "/openapi/v3", "/healthz/etcd", "/openid/v1/jwks", "/version2"})
    EXPECT_FALSE(may_get(anonymous, path)) << path;
  EXPECT_FALSE(may({.who = anonymous, .verb = "list", .resource = "pods"}));
}

TEST_P(default_roles, the_authenticated_see_discovery_and_themselves) {
  for (auto path : {"/api", "/api/v1", "/apis/apps/v1", "/openapi/v2", "/version/"})
    EXPECT_TRUE(may_get(person, path)) << path;
  EXPECT_FALSE(may_get(person, "/metrics"));
  EXPECT_TRUE(may({.who = person, .verb = "create", .api_group = "authorization.k8s.io",
                   .resource = "selfsubjectaccessreviews"}));
  EXPECT_TRUE(
    may({.who = person, .verb = "create", .api_group = "authentication.k8s.io", .resource = "selfsubjectreviews"}));
  EXPECT_FALSE(may({.who = person, .verb = "get", .resource = "pods", .ns = "d", .name = "p"}));
}

TEST_P(default_roles, service_accounts_also_see_the_issuer) {
  EXPECT_TRUE(may_get(account, "/openid/v1/jwks"));
  EXPECT_TRUE(may_get(account, "/.well-known/openid-configuration"));
  EXPECT_FALSE(may_get(person, "/openid/v1/jwks"));
  EXPECT_FALSE(may({.who = account, .verb = "get", .resource = "secrets", .ns = "d", .name = "s"}));
}

TEST(default_objects, are_complete_and_each_binding_follows_its_role) {
  std::set<std::string> roles, known;
  for (auto& object : default_objects()) {
    auto kind = std::string(api::string_at(object, {"kind"}));
    auto ns = std::string(api::string_at(object, {"metadata", "namespace"}));
    auto name = std::string(api::string_at(object, {"metadata", "name"}));
    EXPECT_TRUE(known.insert(kind + ns + "/" + name).second) << name;
    EXPECT_EQ(api::string_at(object, {"apiVersion"}), "rbac.authorization.k8s.io/v1");
    EXPECT_EQ(api::string_at(object, {"metadata", "labels", "kubernetes.io/bootstrapping"}), "rbac-defaults") << name;
    EXPECT_EQ(
      api::string_at(object, {"metadata", "annotations", "rbac.authorization.kubernetes.io/autoupdate"}), "true");
    if (!kind.ends_with("Binding")) {
      roles.insert(kind + (kind == "Role" ? ns : "") + "/" + name);
      continue;
    }
    auto to = std::string(api::string_at(object, {"roleRef", "kind"}));
    EXPECT_TRUE(roles.contains(to + (to == "Role" ? ns : "") + "/" +
                               std::string(api::string_at(object, {"roleRef", "name"})))) << name;
  }
  for (auto* name : {"cluster-admin", "admin", "edit", "view", "system:node", "system:controller:node-controller"})
    EXPECT_TRUE(known.contains("ClusterRole/" + std::string(name))) << name;
  EXPECT_EQ(api::string_at(default_objects().back(), {"metadata", "name"}), "cluster-admin");
}

/// The manifests of metrics-server and kube-prometheus have this role too. Other rules would make a conflict.
TEST(default_objects, share_the_role_for_metrics_with_those_who_bring_it) {
  const auto all = default_objects();
  const auto role = std::ranges::find(all, "system:aggregated-metrics-reader", [](auto& each) {
    return api::string_at(each, {"metadata", "name"});
  });
  ASSERT_NE(role, all.end());
  EXPECT_EQ(role->at("rules"), api::json::parse(R"([{"apiGroups":["metrics.k8s.io"],"resources":["pods","nodes"],"verbs":["get","list","watch"]}])"));
}

TEST(default_objects, tell_when_they_are_there) {
  EXPECT_FALSE(has_defaults({}));
  EXPECT_TRUE(has_defaults(stored()));
}

} // namespace

} // namespace troupe::policies::authorization
