#include "policies/api/schema/disabled.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

namespace json = api::json;

const api::group_version_kind pod{"", "v1", "Pod"}, deployment{"apps", "v1", "Deployment"};

json::object document(std::string_view text) { return json::parse(text).get_object(); }

std::string dropped(const api::group_version_kind& kind, std::string_view text, std::string_view old = {}) {
  auto body = document(text);
  auto before = old.empty() ? json::object{} : document(old);
  drop_disabled(kind, body, old.empty() ? nullptr : &before);
  return json::serialize(body);
}

TEST(disabled, drops_fields_at_any_depth) {
  EXPECT_EQ(dropped(pod, R"({"spec":{"schedulingGroup":{"podGroupName":"a"},"hostname":"h"}})"),
            R"({"spec":{"hostname":"h"}})");
  constexpr std::string_view template_of =
      R"({"spec":{"template":{"spec":{"containers":[{"name":"c","securityContext":{"cgroupOptions":{},"runAsUser":1}}]}}}})";
  EXPECT_EQ(dropped(deployment, template_of),
            R"({"spec":{"template":{"spec":{"containers":[{"name":"c","securityContext":{"runAsUser":1}}]}}}})");
}

TEST(disabled, keeps_what_the_stored_object_uses) {
  constexpr std::string_view with = R"({"spec":{"volumes":[{"emptyDir":{"mode":448}}]}})";
  EXPECT_EQ(dropped(pod, with, with), with);
  EXPECT_EQ(dropped(pod, with, R"({"spec":{}})"), R"({"spec":{"volumes":[{"emptyDir":{}}]}})");
}

TEST(disabled, reports_each_field_once_where_it_first_has_content) {
  auto body = document(R"({"spec":{"podNetwork":"","schedulingGroup":{},"evictionResponders":null,"containers":[
    {"volumeMounts":[{"bindMountOptions":[]},{"bindMountOptions":["noexec"]},{"bindMountOptions":["nodev"]}]},
    {"hostCgroupNamespace":false}]}})");
  const auto stored = body;
  EXPECT_TRUE(drop_disabled(pod, body, &stored).empty());
  const std::vector<std::string> paths{"spec.containers[0].volumeMounts[1].bindMountOptions",
                                       "spec.containers[1].hostCgroupNamespace"};
  EXPECT_EQ(drop_disabled(pod, body, nullptr), paths);
  EXPECT_EQ(json::serialize(body), R"({"spec":{"containers":[{"volumeMounts":[{},{},{}]},{}]}})");
}

TEST(disabled, a_path_includes_map_keys) {
  auto body = document(R"({"spec":{"sharedCounters":[{"counters":{"ram":{"consumptionPolicy":{"default":"1"}}}}]}})");
  EXPECT_EQ(drop_disabled({"resource.k8s.io", "v1", "ResourceSlice"}, body, nullptr),
            std::vector<std::string>{"spec.sharedCounters[0].counters[ram].consumptionPolicy"});
}

TEST(disabled, leaves_other_kinds_and_odd_values_alone) {
  EXPECT_EQ(dropped({"", "v1", "ConfigMap"}, R"({"data":{"podNetwork":"x"}})"), R"({"data":{"podNetwork":"x"}})");
  EXPECT_EQ(dropped({"example.com", "v1", "Other"}, R"({"spec":{}})"), R"({"spec":{}})");
  EXPECT_EQ(dropped(pod, R"({"spec":null,"status":[]})"), R"({"spec":null,"status":[]})");
}

} // namespace
} // namespace troupe::policies::schema
