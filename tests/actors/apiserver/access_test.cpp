#include "actors/apiserver/auth/access.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

const resource_path roles{"rbac.authorization.k8s.io", "v1", "roles"},
  role_bindings{"rbac.authorization.k8s.io", "v1", "rolebindings"},
  cluster_roles{"rbac.authorization.k8s.io", "v1", "clusterroles"},
  cluster_bindings{"rbac.authorization.k8s.io", "v1", "clusterrolebindings"}, secrets{"", "v1", "secrets"};

struct access_test : api_fixture {
  const user jane{"jane", "", {"system:authenticated"}, {}};

  reply make(const user& who, const resource_path& at, const std::string& text) {
    return call(create(who, at, object(text)));
  }
  static std::string role(const std::string& name, const std::string& verbs, const std::string& resources,
                          const std::string& group = "") {
    return R"({"metadata":{"namespace":"a","name":")" + name + R"("},"rules":[{"verbs":[)" + verbs +
           R"(],"apiGroups":[")" + group + R"("],"resources":[)" + resources + "]}]}";
  }
  static std::string binding(const std::string& name, const std::string& role, const std::string& to = "jane") {
    return R"({"metadata":{"namespace":"a","name":")" + name + R"("},"roleRef":{"kind":"Role","name":")" + role +
           R"("},"subjects":[{"kind":"User","name":")" + to + R"("}]})";
  }
};

TEST_F(access_test, a_binding_gives_and_takes_rights_while_the_server_runs) {
  start_api();
  EXPECT_EQ(call(list(jane, secrets, "a")).code, 403);
  ASSERT_EQ(make(admin(), roles, role("r", R"("list")", R"("secrets")")).code, 201);
  ASSERT_EQ(make(admin(), role_bindings, binding("b", "r")).code, 201);
  run();
  for (int i = 0; i < 4; ++i) EXPECT_EQ(call(list(jane, secrets, "a")).code, 200) << "each worker knows it";
  EXPECT_EQ(call(list(jane, secrets, "default")).code, 403);
  EXPECT_EQ(call(get(jane, secrets, {"a", "x"})).code, 403);
  call(remove(admin(), role_bindings, {"a", "b"}));
  run();
  for (int i = 0; i < 4; ++i) EXPECT_EQ(call(list(jane, secrets, "a")).code, 403);
}

TEST_F(access_test, who_may_write_roles_gives_only_what_he_has) {
  start_api();
  const std::string rbac = "rbac.authorization.k8s.io";
  make(admin(), roles, role("writer", R"("create","update","patch")", R"("roles","rolebindings")", rbac));
  make(admin(), role_bindings, binding("writer", "writer"));
  run();
  auto refused = make(jane, roles, role("r", R"("list")", R"("secrets")"));
  EXPECT_EQ(refused.code, 403);
  EXPECT_EQ(refused.message(),
            "roles.rbac.authorization.k8s.io \"r\" is forbidden: user \"jane\" (groups=[\"system:authenticated\"]) is "
            "attempting to grant RBAC permissions not currently held:\n"
            "{APIGroups:[\"\"], Resources:[\"secrets\"], Verbs:[\"list\"]}");
  auto same = role("r", R"("create")", R"("roles")", rbac);
  ASSERT_EQ(make(jane, roles, same).code, 201);
  // The role was acknowledged a moment ago: no worker may say that it is not there.
  EXPECT_EQ(make(jane, role_bindings, binding("r", "r", "bob")).code, 201);
  EXPECT_EQ(make(jane, role_bindings, binding("s", "none", "bob")).code, 404);
  EXPECT_EQ(call(merge_patch(jane, roles, {"a", "r"}, object(R"({"rules":[{"verbs":["*"],"apiGroups":["*"],)"
                                                             R"("resources":["*"]}]})")))
              .code,
            403);
  EXPECT_EQ(call(merge_patch(jane, roles, {"a", "r"}, object(R"({"metadata":{"labels":{"x":"y"}}})"))).code, 200);
}

TEST_F(access_test, reviews_say_what_roles_say) {
  start_api();
  make(admin(), roles, role("r", R"("get")", R"("secrets")"));
  make(admin(), role_bindings, binding("b", "r"));
  run();
  const resource_path self_review{"authorization.k8s.io", "v1", "selfsubjectaccessreviews"},
    review{"authorization.k8s.io", "v1", "subjectaccessreviews"},
    local{"authorization.k8s.io", "v1", "localsubjectaccessreviews"},
    rules{"authorization.k8s.io", "v1", "selfsubjectrulesreviews"};
  const std::string asked = R"("resourceAttributes":{"verb":"get","resource":"secrets","namespace":"a"})";
  auto mine = make(jane, self_review, R"({"spec":{)" + asked + "}}");
  ASSERT_EQ(mine.code, 201) << mine.message();
  EXPECT_EQ(api::string_at(mine.object->body(), {"status", "reason"}),
            "RBAC: allowed by RoleBinding \"b/a\" of Role \"r\" to User \"jane\"");
  auto other = make(admin(), review, R"({"spec":{"user":"bob",)" + asked + "}}");
  EXPECT_FALSE(api::bool_at(other.object->body(), {"status", "allowed"}, true));
  auto here = make(admin(), local, R"({"metadata":{"namespace":"a"},"spec":{"user":"jane",)" + asked + "}}");
  ASSERT_EQ(here.code, 201) << here.message();
  EXPECT_TRUE(api::bool_at(here.object->body(), {"status", "allowed"}));
  auto elsewhere = *create(admin(), local, object(R"({"metadata":{"namespace":"a"},"spec":{"user":"jane",)" + asked + "}}"));
  elsewhere.ns = "b";
  EXPECT_EQ(call(share(std::move(elsewhere))).code, 400) << "who may ask in one namespace learns nothing about another";
  EXPECT_EQ(make(jane, review, R"({"spec":{"user":"bob",)" + asked + "}}").code, 403);
  EXPECT_EQ(make(jane, self_review, R"({"spec":{}})").code, 422);
  EXPECT_EQ(make(jane, rules, R"({"spec":{}})").code, 400);
  auto list = make(jane, rules, R"({"spec":{"namespace":"a"}})");
  EXPECT_NE(list.object->encoded()->find(R"({"verbs":["get"],"apiGroups":[""],"resources":["secrets"]})"),
            std::string::npos);
}

TEST_F(access_test, a_view_forgets_what_a_new_informer_does_not_bring) {
  access_view view;
  EXPECT_FALSE(view.complete());
  auto object_of = [](const std::string& text) { return object_handle{api::object::make(object(text))}; };
  auto update = [&](const char* resource, std::vector<informer::change> changes) {
    view.apply({{"rbac.authorization.k8s.io", resource}, true, 1, std::move(changes)});
  };
  update("roles", {{{}, object_of(role("r", R"("list")", R"("secrets")"))}});
  update("rolebindings", {{{}, object_of(binding("b", "r"))}});
  policies::authorization::attributes wanted{.who = {"jane", "", {}}, .verb = "list", .resource = "secrets", .ns = "a"};
  EXPECT_TRUE(view.roles.find(wanted));
  update("rolebindings", {});
  EXPECT_FALSE(view.roles.find(wanted));
  EXPECT_FALSE(view.complete());
  update("clusterroles", {});
  update("clusterrolebindings", {});
  EXPECT_TRUE(view.complete());
}

} // namespace
} // namespace troupe::actors::apiserver
