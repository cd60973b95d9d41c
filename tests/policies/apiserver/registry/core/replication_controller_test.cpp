#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(deployment, replica_sets_and_replication_controllers) {
  auto set = with_template(R"("replicas":1)");
  run_rules("apps/v1", "ReplicaSet", set,
            {{"a good one", {}, {}},
             {"fewer than none",
              {{"spec.replicas", "-1"}},
              {"spec.replicas: Invalid value: -1: must be greater than or equal to 0"}}});
  run_update_rules("apps/v1", "ReplicaSet", set,
                   {{"another selector",
                     {{"spec.selector.matchLabels.app", R"("y")"}, {"spec.template.metadata.labels.app", R"("y")"}},
                     {"spec.selector: Invalid value: {..."}}});
  auto controller = api::json::parse(set).as_object();
  api::set_at(controller, {"spec", "selector"}, api::json::parse(R"({"app":"x"})"));
  run_rules("v1", "ReplicationController", api::json::serialize(controller),
            {{"a good one", {}, {}},
             {"no selector", {{"spec.selector", "-"}}, {"spec.selector: Required value"}},
             {"a selector for others",
              {{"spec.selector.app", R"("y")"}},
              {"spec.template.metadata.labels: Invalid value: {\"app\":\"x\"}: `selector` does not "
               "match template `labels`"}}});
}

} // namespace troupe::policies::validation
