#include "tests/policies/apiserver/defaulting/defaults_table.hpp"

namespace troupe::policies::defaulting {

TEST(flow_defaults, schemas_and_levels) {
  run_defaults("flowcontrol.apiserver.k8s.io/v1", "FlowSchema",
               {{"in the middle", R"({"spec":{}})", R"({"spec":{"matchingPrecedence":1000}})"}});
  run_defaults("flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration",
               {{"queues", R"({"spec":{"limited":{"limitResponse":{"queuing":{"queues":5}}}}})",
                 R"({"spec":{"limited":{"nominalConcurrencyShares":30,"lendablePercent":0,
"limitResponse":{"queuing":{"queues":5,"handSize":8,"queueLengthLimit":50}}}}})"},
                {"nothing set aside", R"({"spec":{"exempt":{}}})",
                 R"({"spec":{"exempt":{"nominalConcurrencyShares":0,"lendablePercent":0}}})"}});
}

} // namespace troupe::policies::defaulting
