#include "policies/apiserver/authorization/default_roles.hpp"
#include "objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

using action = repair::action;

const std::string expected_role = "{'metadata':{'name':'r','labels':{'l':'1'},'annotations':{'a':'1'}},"
                                  "'rules':[{'verbs':['get','list'],'apiGroups':[''],'resources':['pods']}]}";

repair compare(const std::string& expected, const std::string& present) {
  return reconcile(document(expected), present.empty() ? nullptr : api::object::make(document(present)).get());
}

TEST(reconciliation, makes_what_is_missing_and_leaves_what_is_right) {
  auto made = compare(expected_role, "");
  EXPECT_EQ(made.what, action::create);
  EXPECT_EQ(made.body, document(expected_role));
  EXPECT_EQ(compare(expected_role, expected_role).what, action::none);
}

TEST(reconciliation, adds_what_a_role_lacks_and_keeps_what_others_have_added) {
  auto r = compare(expected_role, "{'metadata':{'name':'r','resourceVersion':'7','labels':{'l':'own','m':'2'}},"
                                  "'rules':[{'verbs':['get'],'apiGroups':['*'],'resources':['*']}]}");
  EXPECT_EQ(r.what, action::update);
  EXPECT_EQ(r.body, document("{'metadata':{'name':'r','resourceVersion':'7','labels':{'l':'own','m':'2'},"
                             "'annotations':{'a':'1'}},'rules':[{'verbs':['get'],'apiGroups':['*'],'resources':['*']},"
                             "{'verbs':['list'],'apiGroups':[''],'resources':['pods']}]}"));
  EXPECT_EQ(compare(expected_role, api::json::serialize(r.body)).what, action::none);
}

TEST(reconciliation, one_that_says_so_is_left_alone) {
  EXPECT_EQ(compare(expected_role, "{'metadata':{'name':'r','annotations':{"
                                   "'rbac.authorization.kubernetes.io/autoupdate':'false'}},'rules':[]}")
              .what,
            action::none);
}

TEST(reconciliation, subjects_are_added_and_another_role_means_a_new_binding) {
  auto with = [](const char* name, const char* users) { return binding("'name':'b'", "ClusterRole", name, users); };
  auto r = compare(with("r", "{'name':'a'},{'name':'b'}"), with("r", "{'name':'c'},{'name':'b'}"));
  EXPECT_EQ(r.what, action::update);
  EXPECT_EQ(r.body, document(with("r", "{'name':'c'},{'name':'b'},{'name':'a'}")));
  EXPECT_EQ(compare(with("r", ""), with("r", "{'name':'a'}")).what, action::none);
  EXPECT_EQ(compare(with("r", ""), with("s", "")).what, action::remove);
}

TEST(reconciliation, selectors_are_added_and_gathered_rules_stay) {
  const std::string gatherer =
    "{'metadata':{'name':'g'},'aggregationRule':{'clusterRoleSelectors':[{'matchLabels':{'a':'1'}}]}}";
  EXPECT_EQ(compare(gatherer, "{'metadata':{'name':'g'},'aggregationRule':{'clusterRoleSelectors':["
                              "{'matchLabels':{'a':'1'}}]},'rules':[{'verbs':['get']}]}")
              .what,
            action::none);
  auto r = compare(gatherer, "{'metadata':{'name':'g'},'aggregationRule':{'clusterRoleSelectors':["
                             "{'matchLabels':{'b':'1'}}]}}");
  EXPECT_EQ(api::array_at(r.body, {"aggregationRule", "clusterRoleSelectors"})->size(), 2U);
  r = compare(expected_role, "{'metadata':{'name':'r'},'aggregationRule':{}}");
  EXPECT_FALSE(r.body.contains("aggregationRule")) << "an ordinary role gathers nothing";
}

} // namespace

} // namespace troupe::policies::authorization
