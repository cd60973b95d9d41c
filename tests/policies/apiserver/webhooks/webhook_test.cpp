#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {
namespace {

std::string wanted_as(std::string_view rule, const subject& of, std::string_view policy = "Equivalent") {
  auto* found =
      hook_with(fmt::format("matchPolicy: {}, rules: [{{operations: [CREATE], apiGroups: ['*'], {}}}]", policy, rule))
          ->wanted_version(of, schema::registry::builtin());
  return found ? found->gvk.api_version() : "";
}

TEST(webhook, rules_name_resources_and_subresources_apart) {
  const auto pod = creation_of("", "v1", "pods"), binding = creation_of("", "v1", "pods", "binding");
  for (auto [resources, of_pod, of_binding] :
       {std::tuple("'*'", "v1", ""), {"pods/*", "v1", "v1"}, {"'*/binding'", "", "v1"}, {"nodes", "", ""}}) {
    const auto rule = fmt::format("apiVersions: ['*'], resources: [{}]", resources);
    EXPECT_EQ(wanted_as(rule, pod), of_pod) << resources;
    EXPECT_EQ(wanted_as(rule, binding), of_binding) << resources;
  }
  EXPECT_EQ(wanted_as("apiVersions: ['*'], resources: ['*'], scope: Cluster", pod), "");
}

TEST(webhook, another_version_of_the_same_objects_is_no_way_around_it) {
  const auto old = creation_of("autoscaling", "v1", "horizontalpodautoscalers");
  EXPECT_EQ(wanted_as("apiVersions: [v2], resources: ['*']", old), "autoscaling/v2");
  EXPECT_EQ(wanted_as("apiVersions: [v2], resources: ['*']", old, "Exact"), "");
}

TEST(webhook, none_stands_in_the_way_of_its_own_removal) {
  EXPECT_EQ(
      wanted_as("apiVersions: ['*'], resources: ['*']", creation_of(mutating_type.group, "v1", mutating_type.resource)),
      "");
}

TEST(webhook, selectors_look_at_both_objects_and_at_the_namespace) {
  const auto hook = hook_with("objectSelector: {matchLabels: {a: b}}, namespaceSelector: {matchLabels: {team: x}}");
  const auto chosen = object_of("{metadata: {labels: {a: b}}}"), other = object_of("{metadata: {}}"),
             home = object_of("{metadata: {labels: {team: x}}}");
  const auto pod = creation_of("", "v1", "pods");
  EXPECT_TRUE(hook->selects(pod, other.get(), chosen.get(), home.get()));
  EXPECT_FALSE(hook->selects(pod, other.get(), nullptr, home.get()));
  EXPECT_FALSE(hook->selects(pod, chosen.get(), nullptr, other.get()));
  EXPECT_TRUE(hook->selects(creation_of("", "v1", "nodes"), chosen.get(), nullptr, nullptr));
  EXPECT_FALSE(hook->selects(creation_of("", "v1", "namespaces"), chosen.get(), nullptr, home.get()));
}

} // namespace
} // namespace troupe::policies::webhooks
