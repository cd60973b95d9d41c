#include "policies/apiserver/authorization/escalation.hpp"
#include "objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

using rules = std::vector<policy_rule>;

std::string missing(const rules& held, const rules& wanted) {
  std::string out;
  for (auto& rule : missing_rules(held, wanted)) out += compact_text(rule);
  return out;
}

TEST(missing_rules, are_what_no_rule_covers) {
  const policy_rule pods{{"get", "list"}, {""}, {"pods"}, {}, {}};
  struct {
    const char* name;
    rules held, wanted;
    std::string expected;
  } cases[] = {
    {"the same", {pods}, {pods}, ""},
    {"one verb more", {pods}, {{{"get", "delete"}, {""}, {"pods"}, {}, {}}},
     R"({APIGroups:[""], Resources:["pods"], Verbs:["delete"]})"},
    {"two rules together", {{{"get"}, {""}, {"pods"}, {}, {}}, {{"list"}, {""}, {"pods"}, {}, {}}}, {pods}, ""},
    {"everything", full_authority(), {pods, {{"get"}, {}, {}, {}, {"/x"}}}, ""},
    {"all verbs are more than some", {pods}, {{{"*"}, {""}, {"pods"}, {}, {}}},
     R"({APIGroups:[""], Resources:["pods"], Verbs:["*"]})"},
    {"a name of all", {pods}, {{{"get"}, {""}, {"pods"}, {"a"}, {}}}, ""},
    {"all names are more than one", {{{"get"}, {""}, {"pods"}, {"a"}, {}}}, {{{"get"}, {""}, {"pods"}, {}, {}}},
     R"({APIGroups:[""], Resources:["pods"], Verbs:["get"]})"},
    {"a subresource of all", {{{"get"}, {"apps"}, {"*/scale"}, {}, {}}},
     {{{"get"}, {"apps"}, {"deployments/scale", "deployments"}, {}, {}}},
     R"({APIGroups:["apps"], Resources:["deployments"], Verbs:["get"]})"},
    {"paths below one", {{{"get"}, {}, {}, {}, {"/api/*"}}}, {{{"get"}, {}, {}, {}, {"/api/v1", "/api"}}},
     R"({NonResourceURLs:["/api"], Verbs:["get"]})"},
  };
  for (auto& c : cases) EXPECT_EQ(missing(c.held, c.wanted), c.expected) << c.name;
}

struct escalation : testing::Test {
  const user jane{"jane", "", {"devs", "system:authenticated"}};
  const std::string subject = "{'kind':'User','name':'jane'}";
  role_index index = index_of({{"clusterroles", role("'name':'reader'", "'get','list'", "'pods'")},
                               {"clusterroles", role("'name':'writer'", "'update','delete'", "'pods','secrets'")},
                               {"clusterrolebindings", binding("'name':'b'", "ClusterRole", "reader", subject)}});

  std::string refusal(std::string_view resource, const std::string& body, const std::string& old = {},
                      std::string_view ns = "n") {
    auto now = document(body);
    auto before = old.empty() ? api::json::object() : document(old);
    grant_write w{jane, resource, resource.starts_with("cluster") ? "" : ns, "x", now, old.empty() ? nullptr : &before};
    auto ok = check_escalation(w, {&index, nullptr});
    return ok ? "" : ok.error().message;
  }
  void grant(const std::string& verb, const std::string& resource, const std::string& names = "") {
    index.put("clusterroles",
              *api::object::make(document("{'metadata':{'name':'more'},'rules':[{'verbs':['" + verb +
                                          "'],'apiGroups':['rbac.authorization.k8s.io'],'resources':['" + resource +
                                          "'],'resourceNames':[" + names + "]}]}")));
    index.put("clusterrolebindings",
              *api::object::make(document(binding("'name':'more'", "ClusterRole", "more", subject))));
  }
};

TEST_F(escalation, a_role_gives_what_its_writer_holds) {
  EXPECT_EQ(refusal("roles", role("'name':'r'", "'get'", "'pods'")), "");
  auto more = role("'name':'r'", "'get','delete'", "'pods','secrets'");
  EXPECT_EQ(refusal("roles", more),
            "roles.rbac.authorization.k8s.io \"r\" is forbidden: user \"jane\" (groups=[\"devs\" "
            "\"system:authenticated\"]) is attempting to grant RBAC permissions not currently held:\n"
            "{APIGroups:[\"\"], Resources:[\"pods\"], Verbs:[\"delete\"]}\n"
            "{APIGroups:[\"\"], Resources:[\"secrets\"], Verbs:[\"get\" \"delete\"]}");
  grant("escalate", "roles");
  EXPECT_EQ(refusal("roles", more), "");
  EXPECT_NE(refusal("clusterroles", more), "") << "the verb is for each type by itself";
}

TEST_F(escalation, a_binding_gives_what_its_writer_holds_or_may_bind) {
  EXPECT_EQ(refusal("rolebindings", binding("'name':'x'", "ClusterRole", "reader", subject)), "");
  auto writer = binding("'name':'x'", "ClusterRole", "writer", subject);
  EXPECT_TRUE(refusal("rolebindings", writer).starts_with("rolebindings.rbac.authorization.k8s.io \"x\" is forbidden"));
  grant("bind", "clusterroles", "'other'");
  EXPECT_NE(refusal("rolebindings", writer), "");
  grant("bind", "clusterroles", "'writer'");
  EXPECT_EQ(refusal("rolebindings", writer), "");
  EXPECT_EQ(refusal("clusterrolebindings", writer), "");
  EXPECT_EQ(refusal("rolebindings", binding("'name':'x'", "Role", "none", subject)),
            "roles.rbac.authorization.k8s.io \"none\" not found");
}

TEST_F(escalation, gathering_roles_takes_all_rights) {
  const std::string gatherer =
    "{'metadata':{'name':'g'},'aggregationRule':{'clusterRoleSelectors':[{'matchLabels':{'a':'b'}}]}}";
  const std::string text = "clusterroles.rbac.authorization.k8s.io \"g\" is forbidden: must have cluster-admin "
                           "privileges to use the aggregationRule";
  EXPECT_EQ(refusal("clusterroles", gatherer), text);
  EXPECT_EQ(refusal("clusterroles", "{'metadata':{'name':'g'}}", gatherer), text) << "nor may it be taken away";
  grant("escalate", "clusterroles");
  EXPECT_EQ(refusal("clusterroles", gatherer), "");
}

TEST_F(escalation, changes_of_owners_and_finalizers_give_nothing) {
  auto before = role("'name':'r','resourceVersion':'1','finalizers':['f']", "'delete'", "'secrets'");
  EXPECT_EQ(refusal("roles", role("'name':'r','resourceVersion':'1'", "'delete'", "'secrets'"), before), "");
  EXPECT_NE(refusal("roles", role("'name':'r','labels':{'a':'b'}", "'delete'", "'secrets'"), before), "");
}

TEST_F(escalation, a_rule_that_stands_for_millions_is_refused_before_it_is_looked_at) {
  std::string many;
  for (int i = 0; i < 3000; ++i) many += (i ? ",'x" : "'x") + std::to_string(i) + "'";
  EXPECT_EQ(refusal("roles", role("'name':'x'", many, many)),
            "the rules expand to 9000000 individual permissions, but at most 20000 can be checked against the "
            "user's permissions");
}

TEST_F(escalation, masters_may_give_everything) {
  const user master{"admin", "", {"system:masters"}};
  auto body = document("{'metadata':{'name':'r'},'rules':[{'verbs':['*'],'apiGroups':['*'],'resources':['*']}]}");
  EXPECT_TRUE(check_escalation({master, "clusterroles", "", "", body}, {}));
}

} // namespace

} // namespace troupe::policies::authorization
