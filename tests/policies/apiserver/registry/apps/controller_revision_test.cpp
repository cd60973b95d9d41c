#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(daemon_set, revisions_keep_their_data) {
  constexpr std::string_view revision = R"({"metadata":{"name":"r","namespace":"n"},"revision":1,"data":{"a":1}})";
  run_rules(
      "apps/v1", "ControllerRevision", revision,
      {{"a good one", {}, {}},
       {"no data", {{"data", "-"}}, {"data: Required value: data is mandatory"}},
       {"below zero", {{"revision", "-1"}}, {"revision: Invalid value: -1: must be greater than or equal to 0"}}});
  run_update_rules("apps/v1", "ControllerRevision", revision,
                   {{"another revision", {{"revision", "2"}}, {}},
                    {"other data", {{"data.a", "2"}}, {"data: Invalid value: {\"a\":2}: field is immutable"}}});
}

} // namespace troupe::policies::validation
