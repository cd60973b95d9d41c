#include "policies/apiserver/authorization/authorizer.hpp"
#include "objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

const std::string reader = role("'name':'reader'", "'get'", "'pods'");
const std::string janes = binding("'name':'b'", "ClusterRole", "reader", "{'kind':'User','name':'jane'}");

TEST(authorizer, asks_masters_nodes_and_roles_in_order) {
  auto index = index_of({{"clusterroles", reader}, {"clusterrolebindings", janes}});
  const authorization_view view{.roles = &index};
  attributes request{
    .who = {.name = "admin", .groups = {"system:masters"}}, .verb = "escalate", .resource = "anything"};
  EXPECT_EQ(authorize(request, view).outcome, decision::allow);
  EXPECT_EQ(authorize(request, {}).outcome, decision::allow);
  request.who = {.name = "jane", .groups = {"system:authenticated"}};
  EXPECT_EQ(authorize(request, view).outcome, decision::deny);
  attributes node{.who = {.name = "system:node:n", .groups = {"system:nodes"}}, .verb = "list", .resource = "services"};
  EXPECT_EQ(authorize(node, view).outcome, decision::allow);
  attributes pod{.who = request.who, .verb = "get", .resource = "pods", .ns = "n", .name = "p"};
  EXPECT_EQ(authorize(pod, view).reason,
            R"(RBAC: allowed by ClusterRoleBinding "b" of ClusterRole "reader" to User "jane")");
  EXPECT_EQ(authorize(pod, view, reasons::of_refusals).reason, "");
  EXPECT_EQ(authorize(pod, {}).outcome, decision::deny);
}

TEST(authorizer, the_programs_own_components_need_nothing_in_the_store) {
  auto index = index_of({{"clusterroles", "{'metadata':{'name':'system:kube-scheduler'},'rules':[]}"}});
  attributes bind{.who = {.name = "system:kube-scheduler"}, .verb = "create", .resource = "pods",
                  .subresource = "binding", .ns = "n"};
  EXPECT_EQ(authorize(bind, {&index, nullptr}).outcome, decision::allow);
  EXPECT_EQ(authorize(bind, {}).outcome, decision::allow);
}

TEST(authorizer, what_everybody_sees_first_can_be_taken_away) {
  attributes version{.who = {.name = "system:anonymous", .groups = {"system:unauthenticated"}}, .verb = "get",
                     .path = "/version"};
  role_index index;
  EXPECT_EQ(authorize(version, {&index, nullptr}).outcome, decision::allow) << "nothing is in the store yet";
  index.put("clusterrolebindings",
            *api::object::make(document(binding("'name':'cluster-admin'", "ClusterRole", "cluster-admin", ""))));
  EXPECT_EQ(authorize(version, {&index, nullptr}).outcome, decision::deny);
}

TEST(authorizer, a_refusal_says_why) {
  attributes request{
    .who = {.name = "system:node:n", .groups = {"system:nodes"}}, .verb = "list", .resource = "secrets", .ns = "a"};
  EXPECT_EQ(authorize(request, {}).reason, "No Object name found");
  auto index = index_of(
    {{"clusterrolebindings", binding("'name':'b'", "ClusterRole", "gone", "{'kind':'Group','name':'system:nodes'}")}});
  EXPECT_EQ(authorize(request, {&index, nullptr}).reason,
            "No Object name found\nRBAC: clusterrole.rbac.authorization.k8s.io \"gone\" not found");
}

TEST(authorizer, rules_are_those_of_all_roles) {
  auto index = index_of({{"clusterroles", reader}, {"clusterrolebindings", janes}});
  const authorization_view view{.roles = &index};
  auto jane = rules_for({.name = "jane"}, "n", view);
  ASSERT_EQ(jane.rules.size(), 1U);
  EXPECT_EQ(jane.rules.front(), (policy_rule{{"get"}, {""}, {"pods"}, {}, {}}));
  EXPECT_FALSE(jane.incomplete);
  auto master = rules_for({.name = "admin", .groups = {"system:masters"}}, "n", view);
  EXPECT_EQ(master.rules, full_authority());
  auto node = rules_for({.name = "system:node:n", .groups = {"system:nodes"}}, "n", view);
  EXPECT_TRUE(node.incomplete);
  EXPECT_EQ(node.error, "node authorizer does not support user rule resolution");
}

} // namespace

} // namespace troupe::policies::authorization
