#include "tests/policies/apiserver/admission_policy/bound.hpp"

namespace troupe::policies::admission_policy {

TEST(policy_parameters, are_looked_for_in_the_namespace_of_the_request_unless_one_is_named) {
  auto& types = schema::registry::builtin();
  const std::string maps = "paramKind: {apiVersion: v1, kind: ConfigMap}";
  EXPECT_EQ(parameter_query_of(bound(maps, "paramRef: {name: a}"), types, "d")->ns, "d");
  EXPECT_EQ(parameter_query_of(bound(maps, "paramRef: {name: a, namespace: e}"), types, "d")->ns, "e");
  EXPECT_FALSE(parameter_query_of(bound(maps, "paramRef: {name: a}"), types, ""));
  EXPECT_FALSE(parameter_query_of(bound("paramKind: {apiVersion: v1, kind: None}", "paramRef: {}"), types, "d"));
  EXPECT_EQ(parameter_query_of(bound(maps), types, "d")->type, nullptr);
}

TEST(policy_parameters, that_are_missing_refuse_only_where_the_binding_says_so) {
  auto chosen = [](const std::string& action) {
    return choose_parameters(
        bound("", "paramRef: {selector: {matchLabels: {a: b}}, parameterNotFoundAction: " + action + "}"),
        {written("{metadata: {name: other}}")});
  };
  EXPECT_TRUE(chosen("Allow").value().empty());
  EXPECT_FALSE(chosen("Deny"));
}

TEST(policy_parameters, take_the_right_to_read_them_or_everything_while_the_policy_is_unknown) {
  auto& types = schema::registry::builtin();
  const auto secrets = named("p", "paramKind: {apiVersion: v1, kind: Secret}"),
             binding = named("b", "paramRef: {name: a}");
  EXPECT_EQ(right_to_refer(secrets->body(), nullptr, types).value().name, "*");
  EXPECT_EQ(right_to_refer(binding->body(), secrets.get(), types).value().resource, "secrets");
  EXPECT_EQ(right_to_refer(binding->body(), nullptr, types).value().resource, "*");
  EXPECT_FALSE(right_to_refer(named("b", "")->body(), nullptr, types));
}

} // namespace troupe::policies::admission_policy
