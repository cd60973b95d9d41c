#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {
const std::string set =
    with_template(R"("updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"maxUnavailable":1,"maxSurge":0}})");
}

TEST(daemon_set, of_a_new_one) {
  run_rules(
      "apps/v1", "DaemonSet", set,
      {{"a good one", {}, {}},
       {"on delete", {{"spec.updateStrategy", R"({"type":"OnDelete"})"}}, {}},
       {"an unknown strategy",
        {{"spec.updateStrategy.type", R"("x")"}},
        {"spec.updateStrategy: Unsupported value: ..."}},
       {"nothing may move",
        {{"spec.updateStrategy.rollingUpdate.maxUnavailable", "0"}},
        {"spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when maxSurge is 0"}},
       {"both may move",
        {{"spec.updateStrategy.rollingUpdate.maxSurge", "1"}},
        {"spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when maxUnavailable is "
         "non-zero"}},
       {"a selector for others",
        {{"spec.selector.matchLabels.app", R"("y")"}},
        {"spec.template.metadata.labels: Invalid value: ..."}},
       {"pods with a deadline",
        {{"spec.template.spec.activeDeadlineSeconds", "5"}},
        {"spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in DaemonSet is not Supported"}},
       {"a negative history",
        {{"spec.revisionHistoryLimit", "-1"}},
        {"spec.revisionHistoryLimit: Invalid value: -1: must be greater than or equal to 0"}}});
  run_update_rules("apps/v1", "DaemonSet", set,
                   {{"the selector stays",
                     {{"spec.selector.matchLabels.app", R"("y")"}, {"spec.template.metadata.labels.app", R"("y")"}},
                     {"spec.selector: Invalid value: {..."}}});
  run_update_rules("apps/v1", "DaemonSet", set,
                   {{"counters",
                     {{"status.numberReady", "-1"}},
                     {"status.numberReady: Invalid value: -1: must be greater than or equal to 0"}}},
                   write::status);
}

} // namespace troupe::policies::validation
