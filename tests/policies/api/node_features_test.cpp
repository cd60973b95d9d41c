#include "policies/api/node_features.hpp"
#include <gtest/gtest.h>

namespace troupe::api {

TEST(node_features, are_inferred_from_the_fields_of_a_pod) {
  const std::pair<std::string_view, feature_names> cases[] = {
      {R"({"containers":[{"livenessProbe":{"httpGet":{"protocol":"HTTP1"}}}],"volumes":[{"secret":{}}]})", {}},
      {R"({"volumes":[{"secret":{"defaultUser":0}}]})", {"AtomicWriteVolumeUserFields"}},
      {R"({"volumes":[{"projected":{"sources":[{"configMap":{"items":[{"user":1}]}},{"podCertificate":{}}]}}]})",
       {"AtomicWriteVolumeUserFields", "PodCertificateRequest"}},
      {R"({"containers":[{"lifecycle":{"stopSignal":"SIGINT","preStop":{"httpGet":{"protocol":"HTTP2"}}}}]})",
       {"ContainerStopSignals", "H2CContainerProbe"}},
      {R"({"initContainers":[{"startupProbe":{"grpc":{"mode":"TLS"}}}]})", {"GRPCContainerProbeTLS"}},
      {R"({"containers":[{"restartPolicyRules":[{"action":"RestartAllContainers"}]}]})",
       {"RestartAllContainersOnContainerExits"}}};
  for (const auto& [text, expected] : cases) {
    const auto spec = json::parse(text);
    EXPECT_EQ(features_to_run(spec.as_object()), expected) << text;
  }
}

TEST(node_features, a_resize_of_a_sidecar_needs_none) {
  const auto needed = [](std::string_view text) {
    const auto spec = json::parse(text);
    return features_to_resize({}, spec.as_object());
  };
  EXPECT_TRUE(needed(R"({"initContainers":[{"restartPolicy":"Always","resources":{"limits":{"cpu":"1"}}}]})").empty());
  EXPECT_EQ(needed(R"({"initContainers":[{"resources":{"limits":{"cpu":"1"}}}]})"),
            feature_names{"InPlacePodVerticalScalingInitContainers"});
  EXPECT_EQ(needed(R"({"resources":{"requests":{"memory":"1"}}})"),
            feature_names{"InPlacePodLevelResourcesVerticalScaling"});
}

TEST(node_features, depend_on_the_kind_of_kubelet) {
  const auto supports = [](std::string_view version, std::string_view feature, bool declared) {
    json::object node;
    set_at(node, {"status", "nodeInfo", "kubeletVersion"}, json::value(version));
    if (declared) set_at(node, {"status", "declaredFeatures"}, json::array(1, json::value(feature)));
    return node_supports(node, feature);
  };
  constexpr std::string_view standard = "RestartAllContainersOnContainerExits", newer = "H2CContainerProbe";
  for (const bool declared : {false, true}) {
    EXPECT_TRUE(supports("v1.36.0+troupe-0.1.0", standard, declared));
    EXPECT_FALSE(supports("v1.36.0+troupe-0.1.0", newer, declared));
    EXPECT_EQ(supports("v1.36.0+troupe-0.2.0", newer, declared), declared);
    EXPECT_EQ(supports("v1.38.0", standard, declared), declared);
    EXPECT_TRUE(supports("v1.38.0", newer, declared));
  }
}

} // namespace troupe::api
