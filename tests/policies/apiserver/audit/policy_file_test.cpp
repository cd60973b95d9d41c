#include "policies/apiserver/audit/policy.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::audit {
namespace {

std::string error_of(const std::string& rest) {
  auto p = read_policy("apiVersion: audit.k8s.io/v1\nkind: Policy\n" + rest);
  return p ? "" : p.error().message();
}

TEST(audit_policy_file, tells_the_field_and_what_is_wrong_with_it) {
  EXPECT_EQ(error_of("rules:\n- level: Metdata\n"), "line 4, column 3: rules[0].level: Unsupported value: \"Metdata\": "
                                                    "supported values: \"None\", \"Metadata\", \"Request\", "
                                                    "\"RequestResponse\"");
  EXPECT_EQ(error_of("rules:\n- level: None\n- users: [a]\n"), "line 5, column 3: rules[1].level: Required value");
  EXPECT_EQ(error_of("rules:\n- level: None\n  user: [a]\n"),
            "line 5, column 3: rules[0].user: Forbidden: unknown field");
  EXPECT_EQ(error_of("rules:\n- level: None\n  verbs: get\n"),
            "line 5, column 3: rules[0].verbs: Invalid value: \"get\": must be a list");
  EXPECT_EQ(
      error_of("rules:\n- level: None\n  omitStages: [Done]\n"),
      "line 5, column 16: rules[0].omitStages[0]: Unsupported value: \"Done\": supported values: \"RequestReceived\", "
      "\"ResponseStarted\", \"ResponseComplete\", \"Panic\"");
  EXPECT_EQ(error_of("rules: []\n"), "line 3, column 1: rules: Required value: a policy must have at least one rule");
}

TEST(audit_policy_file, has_the_rules_of_kubernetes) {
  EXPECT_EQ(error_of("rules:\n- level: None\n  nonResourceURLs: [version, '/a*b']\n"),
            "line 5, column 21: rules[0].nonResourceURLs[0]: Invalid value: \"version\": non-resource URL rules must "
            "begin with a '/' "
            "character\nline 5, column 30: rules[0].nonResourceURLs[1]: Invalid value: \"/a*b\": non-resource URL "
            "wildcards '*' must be the "
            "final character of the rule");
  EXPECT_EQ(error_of("rules:\n- level: None\n  nonResourceURLs: [/version]\n  namespaces: [a]\n"),
            "line 5, column 3: rules[0].nonResourceURLs: Invalid value: [/version]: rules cannot apply to both regular "
            "resources and "
            "non-resource URLs");
  EXPECT_EQ(error_of("rules:\n- level: None\n  resources:\n  - resourceNames: [a]\n"),
            "line 6, column 5: rules[0].resources[0].resourceNames: Invalid value: [a]: using resourceNames requires "
            "at least one resource");
  EXPECT_NE(
      error_of("rules:\n- level: None\n  resources:\n  - group: Apps\n").find("rules[0].resources[0].group: Invalid"),
      std::string::npos);
}

TEST(audit_policy_file, what_is_no_policy_is_refused) {
  EXPECT_FALSE(read_policy("rules: [").has_value());
  EXPECT_FALSE(read_policy("").has_value());
  auto other = read_policy("apiVersion: v1\nkind: ConfigMap\n");
  ASSERT_FALSE(other);
  EXPECT_NE(other.error().message().find("apiVersion: Unsupported value: \"v1\""), std::string::npos) << other.error();
  EXPECT_NE(other.error().message().find("kind: Unsupported value: \"ConfigMap\""), std::string::npos) << other.error();
}

} // namespace
} // namespace troupe::policies::audit
