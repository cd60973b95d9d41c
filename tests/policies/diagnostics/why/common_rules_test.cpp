#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(common_rules, conditions_of_custom_resources_are_read_by_their_polarity) {
  for (const auto& [type, status, fails] :
       {std::tuple{"Ready", "False", true}, std::tuple{"Ready", "Unknown", true}, std::tuple{"Ready", "True", false},
        std::tuple{"BackupFailed", "True", true}, std::tuple{"Degraded", "False", false},
        std::tuple{"NodeReady", "False", true}, std::tuple{"NotReady", "False", false},
        std::tuple{"NoError", "True", false}, std::tuple{"Progressing", "False", false}}) {
    fake_api api;
    api.define("Gadget", "gadgets", "example.com");
    api.add("Gadget", "g",
            fmt::format(R"("status": {{"conditions": [{{"type": "{}", "status": "{}"}}]}})", type, status));
    EXPECT_EQ(api.cause("gadgets.example.com/g") != "none", fails) << type << status;
  }
}

TEST(common_rules, a_custom_resource_leads_to_its_workloads_whatever_its_kind_is_called) {
  fake_api api;
  api.define("Service", "services", "serving.example.com").add("Service", "s");
  api.add("Deployment", "d", R"("metadata": {"ownerReferences": [{"uid": "s"}]}, "spec": {"replicas": 0})");
  EXPECT_THAT(api.cause("services.serving.example.com/s"), testing::StartsWith("deployment/d ScaledToZero"));
}

} // namespace
} // namespace troupe::policies::inspection
