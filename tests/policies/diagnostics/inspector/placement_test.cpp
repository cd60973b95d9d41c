#include "policies/diagnostics/inspector/placement.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

namespace json = api::json;
using cluster::component;
using cluster::component_set;
using testing::ElementsAre;
using testing::HasSubstr;

json::object parsed(std::string_view text) { return json::parse(text).as_object(); }

node_sample node(std::string name, component_set components, std::string error = {}) {
  return {.name = std::move(name), .error = std::move(error), .components = components};
}

std::string outage(const std::vector<node_sample>& nodes, std::string_view pod = R"({"kind": "Pod"})") {
  const auto found = outage_of(component::scheduler, parsed(pod), nodes);
  return found ? found->code + ": " + found->text : "";
}

TEST(inspected_placement, the_table_marks_the_components_that_a_node_leads) {
  auto a = node("a", {component::scheduler, component::controller_manager, component::dns});
  a.actors = {{.id = 1, .label = "election/kube-scheduler"},
              {.id = 2, .label = "election/kube-controller-manager"},
              {.id = 3, .parent = 1}};
  const auto b = node("b", {component::store}, "the node is not connected");
  const auto table = components_table({a, b, node("c", {}), {.name = "old"}});
  EXPECT_THAT(table[1], ElementsAre("a", "ok", "3", "0B", "scheduler*,controller-manager,dns"));
  EXPECT_THAT(table[2], ElementsAre("b", "unreachable", "-", "-", "store"));
  EXPECT_EQ(table[3].back(), "<none>");
  EXPECT_EQ(table[4].back(), "<unknown>");
  EXPECT_EQ(json::serialize(components_document(a).at("leading")), R"(["scheduler"])");
  EXPECT_EQ(json::serialize(components_document(b)),
            R"({"node":"b","components":["store"],"error":"the node is not connected"})");
}

TEST(inspected_placement, the_cloud_controller_is_active_without_a_lease_of_its_own) {
  auto a = node("a", {component::controller_manager, component::cloud_controller});
  a.actors = {{.id = 1, .label = "election/kube-controller-manager"},
              {.id = 2, .parent = 1},
              {.id = 3, .parent = 2, .label = "controller/cloud"}};
  EXPECT_EQ(components_text(a), "controller-manager*,cloud-controller*");
}

TEST(inspected_placement, survives_the_trip_through_json_also_for_an_unreachable_node) {
  auto sample = node("a", {component::dns}, "the node is not connected");
  sample.disabled = {component::proxy};
  EXPECT_EQ(read_node(document(sample)), sample);
  EXPECT_FALSE(read_node(document(node_sample{})).components);
}

TEST(inspected_placement, an_object_waits_for_the_component_that_must_act_next) {
  const std::pair<std::string_view, std::optional<component>> cases[] = {
      {R"({"kind": "Pod"})", component::scheduler},
      {R"({"kind": "Pod", "spec": {"nodeName": "n"}})", {}},
      {R"({"kind": "Pod", "spec": {"schedulerName": "volcano"}})", {}},
      {R"({"kind": "Deployment", "spec": {"replicas": 1}})", component::controller_manager},
      {R"({"kind": "Deployment", "spec": {"replicas": 0}})", {}},
      {R"({"kind": "CronJob"})", component::controller_manager},
      {R"({"kind": "PersistentVolumeClaim"})", component::controller_manager},
      {R"({"kind": "Service", "spec": {"selector": {"app": "web"}}})", component::controller_manager},
      {R"({"kind": "Service", "spec": {"type": "LoadBalancer"}})", component::cloud_controller},
      {R"({"kind": "Service"})", {}},
      {R"({"kind": "Namespace", "metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})",
       component::controller_manager},
      {R"({"kind": "Secret", "metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["orphan"]}})",
       component::controller_manager},
      {R"({"kind": "Pod", "metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["a.io/b"]}})", {}},
  };
  for (const auto& [object, awaited] : cases)
    EXPECT_EQ(awaited_component(parsed(object)), awaited) << object;
}

TEST(inspected_placement, an_outage_names_its_cause) {
  const auto api = node("api", {component::apiserver}), lost = node("b", {component::scheduler}, "not connected");
  EXPECT_THAT(outage({api}), HasSubstr("NoScheduler: no node runs the scheduler; add it with"));
  EXPECT_EQ(outage({api, lost}), "NoScheduler: the scheduler runs only on unreachable nodes: b");
  EXPECT_EQ(outage({api, lost, node("c", {component::scheduler})}), "");
  EXPECT_EQ(outage({api, {.name = "old"}}), "") << "an older server reports no placement";
  EXPECT_EQ(outage({}), "");
}

TEST(inspected_placement, a_disabled_scheduler_is_a_cause_only_until_its_replacement_acts) {
  auto api = node("api", {component::apiserver});
  api.disabled = {component::scheduler};
  EXPECT_THAT(outage({api}), HasSubstr("check that its replacement is running"));
  EXPECT_EQ(outage({api}, R"({"kind": "Pod", "status": {"conditions": [{"type": "PodScheduled"}]}})"), "");
}

} // namespace
} // namespace troupe::policies::inspection
