#include "policies/controller_manager/api_config/flow_configuration.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

struct flow_configuration : testing::Test {
  /// How many writes it takes to come to rest.
  int settle() {
    int writes = 0;
    for (plan next; !(next = plan_flow_configuration(schemas, levels, {})).idle();)
      for (auto& steps : next.batches)
        for (auto& each : steps) {
          (each.type.resource == "flowschemas" ? schemas : levels).put(api::object::make(each.body));
          ++writes;
        }
    return writes;
  }
  void point_elsewhere(const std::string& name, const char* auto_update) {
    auto body = schemas.find({"", name})->body();
    api::set_at(body, {"spec", "priorityLevelConfiguration", "name"}, "gone");
    api::set_at(body, {"metadata", "annotations", "apf.kubernetes.io/autoupdate-spec"}, auto_update);
    schemas.put(api::object::make(std::move(body)));
  }
  api::object_table schemas, levels;
};

TEST_F(flow_configuration, keeps_the_defaults_but_for_those_that_were_taken_over) {
  EXPECT_EQ(settle(), 8 + 2 * 11);
  point_elsewhere("probes", "true");
  point_elsewhere("catch-all", "false");
  point_elsewhere("service-accounts", "false");
  levels.erase({"", "system"});
  EXPECT_EQ(settle(), 4);
  EXPECT_EQ(schemas.find({"", "service-accounts"})->status().at("conditions").at(0).at("reason"), "NotFound");
}

} // namespace troupe::policies::controllers
