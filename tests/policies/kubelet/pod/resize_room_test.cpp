#include "policies/kubelet/pod/pod_status.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

const auto machine = api::object::make(
    {{"metadata", {{"name", "n"}}}, {"status", {{"allocatable", {{"cpu", "4"}, {"memory", "4Gi"}, {"pods", "9"}}}}}});

api::object_ptr grown(std::string_view wants, std::string_view has, std::string_view name = "web") {
  return make_pod(
      fmt::format(R"({{"containers":[{{"name":"app","resources":{{"requests":{{"cpu":"{}"}}}}}}]}})", wants),
      fmt::format(R"({{"name":"{0}","uid":"{0}"}})", name),
      fmt::format(R"({{"containerStatuses":[{{"name":"app","resources":{{"requests":{{"cpu":"{}"}}}}}}]}})", has));
}

std::string answer(std::string_view wants, std::string_view has, std::vector<api::object_ptr> others = {}) {
  auto why = no_room_to_grow(grown(wants, has), machine, others);
  return why ? why->reason + ": " + why->message : "fits";
}

TEST(resize_room, a_pod_gets_more_while_its_node_has_it) {
  EXPECT_EQ(answer("4", "1"), "fits");
  EXPECT_EQ(answer("5", "1"), "Infeasible: Node didn't have enough capacity: cpu, requested: 5000, capacity: 4000");
  EXPECT_EQ(answer("3", "1", {grown("2", "2", "o")}),
            "Deferred: Node didn't have enough resource: cpu, requested: 3000, used: 2000, capacity: 4000");
  EXPECT_EQ(answer("3", "1", {grown("2", "1", "o")}), "fits") << "what another only asks for is not taken";
  EXPECT_EQ(answer("1", "3", {grown("4", "4", "o")}), "fits") << "less always fits";
}

TEST(resize_room, the_status_says_that_a_pod_waits) {
  auto pod = grown("5", "1");
  auto record = sandboxed();
  record.containers["app"].current = runs();
  record.containers["app"].resources = parse_object(R"({"requests":{"cpu":"1"}})");
  record.resize_reason = "Infeasible";
  record.resize_message = "why";
  auto told = api::object::make(
      {{"metadata", pod->metadata()}, {"spec", pod->spec()}, {"status", pod_status(*pod, record, noon)}});
  auto* conditions = api::array_at(told->status(), {"conditions"});
  EXPECT_EQ(api::string_at(conditions->back(), {"type"}), "PodResizePending");
  EXPECT_EQ(api::string_at(conditions->back(), {"reason"}), "Infeasible");
  EXPECT_EQ(api::string_at(told->status().at("containerStatuses").at(0), {"resources", "requests", "cpu"}), "1");
  record.resize_reason.clear();
  auto after = pod_status(*told, record, noon);
  for (auto& c : after["conditions"].as_array())
    EXPECT_NE(api::string_at(c, {"type"}), "PodResizePending");
  auto given = with_given_resources(pod, &record);
  EXPECT_EQ(api::string_at(given->spec().at("containers").at(0), {"resources", "requests", "cpu"}), "1");
}

TEST(resize_room, deferred_resizes_are_granted_by_priority_and_waiting_time) {
  const auto deferred = [](std::string_view wants, std::int64_t priority) {
    auto body = grown(wants, "1", "o")->body();
    api::set_at(body, {"spec", "priority"}, priority);
    api::set_at(body, {"status", "conditions"}, api::json::parse(R"([{"type":"PodResizePending","status":"True",
      "reason":"Deferred","lastTransitionTime":"2026-11-22T12:00:00Z"}])"));
    return api::object::make(std::move(body));
  };
  EXPECT_NE(answer("3", "1", {deferred("3", 0)}), "fits") << "the other has waited longer";
  EXPECT_EQ(answer("3", "1", {deferred("3", -1)}), "fits");
  EXPECT_EQ(answer("3", "1", {deferred("4", 1)}), "fits") << "the other does not fit anyway";
}

} // namespace
} // namespace troupe::policies::node
