#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/offline/state_file.hpp"
#include "tests/policies/kubelet/offline/objects.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::offline {
namespace {

TEST(offline_saved_objects, include_only_the_data_that_the_nodes_pods_use) {
  const api::group_resource maps{"", "configmaps"}, claims{"", "persistentvolumeclaims"},
      volumes{"", "persistentvolumes"}, services{"", "services"};
  const auto pod = object("a", "web", R"({"spec":{"imagePullSecrets":[{"name":"used"}],"volumes":[
      {"name":"c","configMap":{"name":"used"}},{"name":"d","persistentVolumeClaim":{"claimName":"used"}}]}})");
  const auto named = table({object("a", "used", R"({"spec":{"volumeName":"pv1"}})"), object("b", "used"),
                            object("a", "other", R"({"spec":{"volumeName":"pv2"}})")});
  const auto saved = objects_to_save({{pods_type, table({pod})},
                                      {secrets_type, named},
                                      {maps, named},
                                      {claims, named},
                                      {services, named},
                                      {volumes, table({object("", "pv1"), object("", "pv2")})},
                                      {checkpoints_type, table({to_object("u-web", {}), to_object("u-gone", {})})}});
  for (const auto& type : {secrets_type, maps, claims})
    EXPECT_EQ(keys(saved, type), "a/used ") << type.text();
  EXPECT_EQ(keys(saved, volumes), "pv1 ");
  EXPECT_EQ(keys(saved, checkpoints_type), "u-web ");
  EXPECT_EQ(saved.at(services).size(), 3u);
  EXPECT_EQ(keys(objects_to_save({{secrets_type, named}}), secrets_type), "");
}

TEST(offline_saved_objects, a_heartbeat_does_not_change_a_node) {
  const auto node = [](std::string_view ready, int revision) {
    const auto json = fmt::format(R"({{"spec":{{"podCIDR":"10.244.1.0/24"}},"status":{{"images":[{{"sizeBytes":{1}}}],
        "conditions":[{{"type":"Ready","status":"{0}","lastHeartbeatTime":"2026-01-01T00:00:{1}Z"}}]}}}})",
                                  ready, revision);
    return without_heartbeats(*object("", "n1", json, revision))->body();
  };
  EXPECT_EQ(node("True", 10), node("True", 20));
  EXPECT_NE(node("True", 10), node("False", 10));
  EXPECT_EQ(api::string_at(node("True", 10), {"spec", "podCIDR"}), "10.244.1.0/24");
}

} // namespace
} // namespace troupe::policies::offline
