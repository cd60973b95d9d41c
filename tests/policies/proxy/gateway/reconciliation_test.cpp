#include "world.hpp"

namespace troupe::policies::gateway {
namespace {

using gateway_reconciliation = gateway_world;

TEST_F(gateway_reconciliation, entries_of_other_controllers_keep_their_places) {
  put_gateway(http);
  put_route("a/r", R"("rules": [])",
            R"({"parents": [{"controllerName": "troupe.dev/gateway", "parentRef": {"name": "old"}},
    {"controllerName": "a.b/c", "parentRef": {"name": "theirs"}}]})");
  EXPECT_EQ(parent_status({"a", "r"}, 0).at("controllerName"), "a.b/c");
  EXPECT_EQ(parent_status({"a", "r"}, 1).at("parentRef").at("name"), "g");
  tables[gateways_type].clear();
  settle();
  EXPECT_EQ(list_at(tables[routes].find({"a", "r"})->status(), {"parents"}).size(), 1u);
}

TEST_F(gateway_reconciliation, objects_of_other_classes_are_not_written) {
  settle();
  put(gateways_type, "a/g", R"({"gatewayClassName": "theirs"})");
  put_route("a/r", R"("rules": [])");
  EXPECT_TRUE(reconcile(resolve(), now).empty());
}

TEST_F(gateway_reconciliation, a_gateway_that_goes_over_to_another_class_loses_its_service) {
  put_gateway(http);
  settle();
  put(gateways_type, "a/g", R"({"gatewayClassName": "theirs"})");
  auto steps = reconcile(resolve(), now);
  ASSERT_EQ(steps.size(), 1u);
  EXPECT_EQ(steps[0].what, controllers::action::remove);
  EXPECT_EQ(steps[0].key.text(), "a/gateway-g");
}

TEST_F(gateway_reconciliation, rules_that_are_not_supported_are_told) {
  put_gateway(http);
  put_route("a/some", R"("rules": [{}, {"filters": [{"type": "RequestMirror"}]}])");
  put_route("a/all", R"("rules": [{"filters": [{"type": "RequestMirror"}]}])");
  EXPECT_EQ(said(parent_status({"a", "some"}), "PartiallyInvalid"), "True UnsupportedValue");
  EXPECT_EQ(said(parent_status({"a", "all"}), "Accepted"), "False UnsupportedValue");
}

TEST_F(gateway_reconciliation, objects_of_any_shape_come_to_rest) {
  put_gateway(http + R"(, 1, {"port": "x", "tls": [], "allowedRoutes": {"kinds": [null]}})", R"(, "addresses": [7])");
  put(routes, "a/r",
      R"({"parentRefs": [3, {"name": "g"}], "hostnames": [{}, "a"], "rules": [1, {"backendRefs": [2]}]})");
  EXPECT_EQ(said(parent_status({"a", "r"}), "ResolvedRefs"), "False BackendNotFound");
}

} // namespace
} // namespace troupe::policies::gateway
