#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

const schema::descriptor& deployments = *schema::registry::builtin().find("apps", "v1", "deployments");

api::result<patched> applied_text(std::string_view text, std::string_view validation = {}) {
  return apply_configuration({{"a", {}, {}}, text, validation}, deployments, nullptr);
}

TEST(applied, reads_yaml_and_says_what_is_there_twice) {
  constexpr std::string_view twice =
      "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: d}\nspec:\n  replicas: 1\n  replicas: 2\n";
  auto warned = applied_text(twice);
  ASSERT_TRUE(warned) << warned.error().message;
  EXPECT_EQ(api::int_at(warned->body, {"spec", "replicas"}), 2);
  ASSERT_EQ(warned->warnings.size(), 1u);
  auto refused = applied_text(twice, "Strict");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("error strict decoding YAML: error converting YAML to JSON"));
  EXPECT_EQ(applied_text("[]").error().code, 400);
  EXPECT_EQ(applied_text("a: [").error().code, 400);
}

TEST(applied, scales_the_object_itself) {
  auto live = api::object::parse(
      R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"d","uid":"1"},"spec":{"replicas":1,"paused":true}})");
  auto done =
      apply_scale({{"a", "scale", {}}, "{apiVersion: autoscaling/v1, kind: Scale, spec: {replicas: 3}}", {}, true},
                  deployments, *live);
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(api::int_at(done->body, {"spec", "replicas"}), 3);
  EXPECT_TRUE(api::bool_at(done->body, {"spec", "paused"}));
  EXPECT_FALSE(
      apply_scale({{"a", "scale", {}}, "{apiVersion: apps/v1, kind: Deployment}", {}, true}, deployments, *live));
}

TEST(applied, is_told_by_its_content_type) {
  EXPECT_TRUE(is_server_side_apply("application/apply-patch+yaml; charset=utf-8"));
  EXPECT_FALSE(is_server_side_apply("application/apply-patch+cbor"));
}

} // namespace
} // namespace troupe::policies::pipeline
