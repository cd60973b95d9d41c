#include "policies/apiserver/authorization/role_index.hpp"
#include "objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

TEST(policy_rule, covers_resources) {
  struct { std::string name; policy_rule rule; attributes request; bool allowed; } cases[] = {
    {"exact", {{"get"}, {""}, {"pods"}, {}, {}}, {.verb = "get", .resource = "pods"}, true},
    {"another verb", {{"get"}, {""}, {"pods"}, {}, {}}, {.verb = "list", .resource = "pods"}, false},
    {"another group", {{"get"}, {"apps"}, {"pods"}, {}, {}}, {.verb = "get", .resource = "pods"}, false},
    {"a resource does not cover its subresources", {{"get"}, {""}, {"pods"}, {}, {}},
     {.verb = "get", .resource = "pods", .subresource = "log"}, false},
    {"a subresource does not cover its resource", {{"get"}, {""}, {"pods/log"}, {}, {}},
     {.verb = "get", .resource = "pods"}, false},
    {"a subresource", {{"get"}, {""}, {"pods/log"}, {}, {}}, {.verb = "get", .resource = "pods", .subresource = "log"},
     true},
    {"a subresource in the resource", {{"get"}, {""}, {"pods/log"}, {}, {}}, {.verb = "get", .resource = "pods/log"},
     true},
    {"other rules do not cover it", {{"get"}, {""}, {"pods", "pods/exec", "*/log"}, {}, {}},
     {.verb = "get", .resource = "pods/log"}, false},
    {"a subresource of all", {{"get"}, {""}, {"*/scale"}, {}, {}},
     {.verb = "get", .resource = "deployments", .subresource = "scale"}, true},
    {"all covers subresources", {{"*"}, {"*"}, {"*"}, {}, {}},
     {.verb = "x", .api_group = "g", .resource = "r", .subresource = "s"}, true},
    {"a name", {{"get"}, {""}, {"pods"}, {"a"}, {}}, {.verb = "get", .resource = "pods", .name = "a"}, true},
    {"another name", {{"get"}, {""}, {"pods"}, {"a"}, {}}, {.verb = "get", .resource = "pods", .name = "b"}, false},
    {"no name", {{"list"}, {""}, {"pods"}, {"a"}, {}}, {.verb = "list", .resource = "pods"}, false},
    {"resources do not cover paths", {{"*"}, {"*"}, {"*"}, {}, {}}, {.verb = "get", .path = "/metrics"}, false},
  };
  for (auto& c : cases) EXPECT_EQ(allows(c.rule, c.request), c.allowed) << c.name;
}

TEST(policy_rule, covers_paths) {
  policy_rule rule{{"get"}, {}, {}, {}, {"/api", "/apis/*"}};
  EXPECT_TRUE(allows(rule, {.verb = "get", .path = "/api"}));
  EXPECT_TRUE(allows(rule, {.verb = "get", .path = "/apis/apps/v1"}));
  EXPECT_FALSE(allows(rule, {.verb = "get", .path = "/apis"}));
  EXPECT_FALSE(allows(rule, {.verb = "get", .path = "/api/v1"}));
  EXPECT_FALSE(allows(rule, {.verb = "post", .path = "/api"}));
  EXPECT_FALSE(allows(rule, {.verb = "get", .resource = "pods", .path = "/api"}));
}

TEST(policy_rule, is_read_from_documents_and_written_as_kubernetes_does) {
  auto rules = read_rules(document("{'rules':[{'verbs':['get','list'],'apiGroups':['','apps'],'resources':['a'],"
                                   "'resourceNames':['x']},{'verbs':['get'],'nonResourceURLs':['/y']},7]}"));
  ASSERT_EQ(rules.size(), 3U);
  EXPECT_EQ(compact_text(rules[0]),
            R"({APIGroups:["" "apps"], Resources:["a"], ResourceNames:["x"], Verbs:["get" "list"]})");
  EXPECT_EQ(compact_text(rules[1]), R"({NonResourceURLs:["/y"], Verbs:["get"]})");
  EXPECT_EQ(rules[2], policy_rule{});
  EXPECT_TRUE(read_rules(document("{'rules':null}")).empty());
}

} // namespace

} // namespace troupe::policies::authorization
