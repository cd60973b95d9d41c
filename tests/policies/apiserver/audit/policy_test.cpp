#include "policies/apiserver/audit/policy.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::audit {
namespace {

authorization::attributes request(std::string verb, std::string resource, std::string ns = {}, std::string name = {}) {
  authorization::attributes out;
  out.who = {"ann", "", {"devs", "system:authenticated"}};
  out.verb = std::move(verb);
  if (resource.starts_with('/')) {
    out.path = std::move(resource);
    return out;
  }
  auto slash = resource.find('/');
  out.resource = resource.substr(0, slash);
  if (slash != std::string::npos) out.subresource = resource.substr(slash + 1);
  out.ns = std::move(ns);
  out.name = std::move(name);
  return out;
}

level of(const std::string& rules, const authorization::attributes& r) {
  auto p = read_policy("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n" + rules);
  if (!p) ADD_FAILURE() << p.error();
  return p ? judge(*p, r).at : level::none;
}

TEST(audit_policy, the_first_rule_that_matches_counts_and_without_one_nothing_is_logged) {
  const std::string rules = "- level: None\n  users: [bob]\n- level: Request\n  verbs: [create]\n- level: Metadata\n"
                            "  userGroups: [devs]\n  namespaces: [a]\n";
  EXPECT_EQ(of(rules, request("create", "pods", "a")), level::request);
  EXPECT_EQ(of(rules, request("get", "pods", "a", "x")), level::metadata);
  EXPECT_EQ(of(rules, request("get", "pods", "b", "x")), level::none);
  auto bob = request("create", "pods", "a");
  bob.who.name = "bob";
  EXPECT_EQ(of(rules, bob), level::none);
}

TEST(audit_policy, resources_are_matched_with_group_subresource_and_name) {
  auto rule = [](const std::string& what) { return "- level: Metadata\n  resources:\n  - " + what + "\n"; };
  auto pods = request("get", "pods", "a", "x"), logs = request("get", "pods/log", "a", "x");
  EXPECT_EQ(of(rule("group: ''"), pods), level::metadata);
  EXPECT_EQ(of(rule("group: apps"), pods), level::none);
  EXPECT_EQ(of(rule("resources: [pods]"), pods), level::metadata);
  EXPECT_EQ(of(rule("resources: [pods]"), logs), level::none) << "a subresource has to be named";
  EXPECT_EQ(of(rule("resources: [pods/log]"), logs), level::metadata);
  EXPECT_EQ(of(rule("resources: ['*/log']"), logs), level::metadata);
  EXPECT_EQ(of(rule("resources: ['*/log']"), pods), level::none);
  EXPECT_EQ(of(rule("resources: [pods/*]"), logs), level::metadata);
  EXPECT_EQ(of(rule("resources: ['*']"), logs), level::metadata);
  EXPECT_EQ(of(rule("{resources: [pods], resourceNames: [x]}"), pods), level::metadata);
  EXPECT_EQ(of(rule("{resources: [pods], resourceNames: [other]}"), pods), level::none);
  EXPECT_EQ(of(rule("resources: ['*']"), request("get", "/healthz")), level::none);
}

TEST(audit_policy, the_empty_namespace_stands_for_what_is_in_none) {
  const std::string rules = "- level: Metadata\n  namespaces: ['']\n";
  EXPECT_EQ(of(rules, request("list", "nodes")), level::metadata);
  EXPECT_EQ(of(rules, request("list", "pods", "a")), level::none);
  EXPECT_EQ(of(rules, request("get", "/version")), level::none);
}

TEST(audit_policy, paths_may_end_with_a_star) {
  const std::string rules = "- level: Metadata\n  nonResourceURLs: [/healthz*, /version]\n";
  EXPECT_EQ(of(rules, request("get", "/healthz/ping")), level::metadata);
  EXPECT_EQ(of(rules, request("get", "/version")), level::metadata);
  EXPECT_EQ(of(rules, request("get", "/version/x")), level::none);
  EXPECT_EQ(of(rules, request("list", "pods", "a")), level::none);
}

TEST(audit_policy, stages_are_left_out_for_a_rule_and_for_all) {
  auto p = read_policy("apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\n"
                       "omitManagedFields: true\nrules:\n- level: Metadata\n  verbs: [get]\n  omitStages: [Panic]\n"
                       "  omitManagedFields: false\n- level: Request\n");
  ASSERT_TRUE(p) << p.error();
  auto get = judge(*p, request("get", "pods", "a", "x")), list = judge(*p, request("list", "pods", "a"));
  EXPECT_TRUE(get.omitted.has(stage::request_received) && get.omitted.has(stage::panic));
  EXPECT_TRUE(list.omitted.has(stage::request_received) && !list.omitted.has(stage::panic));
  EXPECT_FALSE(get.omit_managed_fields);
  EXPECT_TRUE(list.omit_managed_fields);
}

} // namespace
} // namespace troupe::policies::audit
