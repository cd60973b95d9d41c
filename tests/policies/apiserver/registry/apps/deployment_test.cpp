#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {
const std::string deployment =
    with_template(R"("replicas":1,"strategy":{"type":"RollingUpdate","rollingUpdate":{"maxUnavailable":"25%",
"maxSurge":"25%"}},"progressDeadlineSeconds":600)");
}

TEST(deployment, spec) {
  run_rules(
      "apps/v1", "Deployment", deployment,
      {{"a good one", {}, {}},
       {"no replicas", {{"spec.replicas", "0"}}, {}},
       {"fewer than none",
        {{"spec.replicas", "-1"}},
        {"spec.replicas: Invalid value: -1: must be greater than or equal to 0"}},
       {"no selector",
        {{"spec.selector", "-"}},
        {"spec.selector: Required value",
         "spec.template.metadata.labels: Invalid value: {\"app\":\"x\"}: `selector` does not match template `labels`"}},
       {"a selector that can't be read",
        {{"spec.selector.matchLabels.app", R"("a b")"}, {"spec.template.spec", "{}"}},
        {"spec.selector.matchLabels: Invalid value: \"a b\": a valid label must be ...",
         "spec.selector: Invalid value: {\"matchLabels\":{\"app\":\"a b\"}}: invalid label selector"}},
       {"an empty selector",
        {{"spec.selector", "{}"}},
        {"spec.selector: Invalid value: {}: empty selector is invalid for deployment"}},
       {"a selector for others",
        {{"spec.selector.matchLabels", R"({"app":"y"})"}},
        {"spec.template.metadata.labels: Invalid value: {\"app\":\"x\"}: `selector` does not match "
         "template `labels`"}},
       {"pods that end",
        {{"spec.template.spec.restartPolicy", R"("Never")"}},
        {"spec.template.spec.restartPolicy: Unsupported value: \"Never\": supported values: \"Always\""}},
       {"pods with a deadline",
        {{"spec.template.spec.activeDeadlineSeconds", "5"}},
        {"spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in ReplicaSet is not Supported"}},
       {"a bad container in the template",
        {{"spec.template.spec.containers[0].name", R"("")"}},
        {"spec.template.spec.containers[0].name: Required value"}},
       {"a deadline before pods count as ready",
        {{"spec.minReadySeconds", "600"}},
        {"spec.progressDeadlineSeconds: Invalid value: 600: must be greater than minReadySeconds"}}});
}

TEST(deployment, strategy) {
  run_rules("apps/v1", "Deployment", deployment,
            {{"recreate", {{"spec.strategy", R"({"type":"Recreate"})"}}, {}},
             {"recreate with rolling settings",
              {{"spec.strategy.type", R"("Recreate")"}},
              {"spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is 'Recreate'"}},
             {"an unknown one",
              {{"spec.strategy.type", R"("x")"}},
              {R"(spec.strategy: Unsupported value: {"Type":"x","RollingUpdate":{"MaxUnavailable":"25%",...)"}},
             {"nothing may move",
              {{"spec.strategy.rollingUpdate", R"({"maxUnavailable":0,"maxSurge":"0%"})"}},
              {"spec.strategy.rollingUpdate.maxUnavailable: Invalid value: 0: may not be 0 when `maxSurge` is 0"}},
             {"all at once", {{"spec.strategy.rollingUpdate.maxUnavailable", R"("100%")"}}, {}},
             {"more than all",
              {{"spec.strategy.rollingUpdate.maxUnavailable", R"("101%")"}},
              {"spec.strategy.rollingUpdate.maxUnavailable: Invalid value: \"101%\": must not be greater than 100%"}},
             {"no percentage",
              {{"spec.strategy.rollingUpdate.maxSurge", R"("x")"}},
              {"spec.strategy.rollingUpdate.maxSurge: Invalid value: \"x\": a valid percent string must be..."}}});
}

TEST(deployment, update) {
  run_update_rules("apps/v1", "Deployment", deployment,
                   {{"another image", {{"spec.template.spec.containers[0].image", R"("i:2")"}}, {}},
                    {"another selector",
                     {{"spec.selector.matchLabels.b", R"("c")"}, {"spec.template.metadata.labels.b", R"("c")"}},
                     {"spec.selector: Invalid value: {\"matchLabels\":{\"app\":\"x\",\"b\":\"c\"}}: field is immutable"}}});
}

} // namespace troupe::policies::validation
