#include "policies/api/schema/equality.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

TEST(equality, the_schema_decides_whether_an_empty_value_is_absent) {
  const struct {
    std::string_view type, a, b;
    bool semantic, stored;
  } cases[] = {
      {"networking.v1.NetworkPolicyPeer", R"({"namespaceSelector":{}})", "{}", false, false},
      {"networking.v1.NetworkPolicyPeer", R"({"namespaceSelector":null})", "{}", true, true},
      {"networking.v1.NetworkPolicySpec", R"({"podSelector":{"matchLabels":{}},"ingress":[]})", "{}", true, true},
      {"networking.v1.NetworkPolicySpec", R"({"ingress":[{}]})", "{}", false, false},
      {"core.v1.Volume", R"({"emptyDir":{}})", R"({"downwardAPI":{}})", false, false},
      {"apps.v1.DeploymentSpec", R"({"paused":false,"minReadySeconds":0})", "{}", true, true},
      {"apps.v1.DeploymentSpec", R"({"replicas":0})", "{}", false, false},
      {"authentication.v1.UserInfo", R"({"extra":{"a":[]}})", "{}", false, false},
      {"apps.v1.ControllerRevision", R"({"data":{"a":null}})", R"({"data":{}})", false, false},
      {"core.v1.EmptyDirVolumeSource", R"({"sizeLimit":"1Ki"})", R"({"sizeLimit":"1024"})", true, false},
      {"core.v1.EnvVar", R"({"value":"1Ki"})", R"({"value":"1024"})", false, false},
  };
  for (const auto& c : cases) {
    const auto a = api::json::parse(c.a).as_object(), b = api::json::parse(c.b).as_object();
    EXPECT_EQ(equal(builtin_type(c.type), a, b), c.semantic) << c.a;
    EXPECT_EQ(equal(builtin_type(c.type), b, a), c.semantic) << c.a;
    EXPECT_EQ(equal(builtin_type(c.type), a, b, equality::stored), c.stored) << c.a;
  }
}

TEST(equality, an_unknown_type_name_is_an_error) {
  EXPECT_THROW(std::ignore = builtin_type("core.v1.Unknown"), std::logic_error);
}

} // namespace
} // namespace troupe::policies::schema
