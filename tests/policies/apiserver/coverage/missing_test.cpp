#include "policies/apiserver/interface/missing.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::coverage {
namespace {

using texts = std::vector<std::string>;
using testing::ElementsAre, testing::StartsWith;

api::json::object parsed(std::string_view text) { return api::json::parse(text).as_object(); }

texts told(std::string_view kind, std::string_view body) { return told_on_write(kind, parsed(body), nullptr); }

const std::string with_cephfs = R"({"volumes": [{"name": "c", "cephfs": {}}]})";

TEST(missing, a_pod_and_the_templates_of_pods_are_looked_at_alike) {
  const std::string says = "volumes[0]: this volume type cannot be mounted; the pods stay in ContainerCreating";
  EXPECT_THAT(told("Pod", R"({"spec": )" + with_cephfs + "}"), ElementsAre("spec." + says));
  EXPECT_THAT(told("Deployment", R"({"spec": {"template": {"spec": )" + with_cephfs + "}}}"),
              ElementsAre("spec.template.spec." + says));
  EXPECT_THAT(told("CronJob", R"({"spec": {"jobTemplate": {"spec": {"template": {"spec": )" + with_cephfs + "}}}}}"),
              ElementsAre("spec.jobTemplate.spec.template.spec." + says));
  EXPECT_THAT(told("PodTemplate", R"({"template": {"spec": )" + with_cephfs + "}}"),
              ElementsAre("template.spec." + says));
}

TEST(missing, defaults_and_what_works_are_no_wishes) {
  EXPECT_EQ(
      told("Pod", R"({"metadata": {"annotations": {}}, "spec": {"affinity": {"podAntiAffinity": {}}, "hostUsers": true,
    "resourceClaims": [], "volumes": [{"name": "v", "emptyDir": {"medium": "Memory"}},
    {"name": "t", "projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}}],
    "containers": [{"image": "x", "resources": {"limits": {"cpu": "1", "memory": "1Gi"}},
    "livenessProbe": {"httpGet": {"port": 80}}}]}})"),
      texts{});
  EXPECT_EQ(told("Service", R"({"metadata": {"annotations": {"a": "b"}}, "spec": {"type": "NodePort",
    "ports": [{"port": 80, "protocol": "TCP"}]}})"),
            texts{});
  EXPECT_EQ(told("ConfigMap", "{}"), texts{});
}

TEST(missing, selinux_settings_get_a_warning_unless_they_are_empty) {
  EXPECT_THAT(told("Pod", R"({"spec": {"securityContext": {"seLinuxOptions": {}, "seLinuxChangePolicy": "MountOption"},
    "containers": [{"securityContext": {"seLinuxOptions": {"level": "s0"}}}]}})"),
              ElementsAre(StartsWith("spec.securityContext.seLinuxChangePolicy: volumes are not mounted"),
                          StartsWith("spec.containers[0].securityContext.seLinuxOptions: SELinux labels are not")));
  EXPECT_THAT(told("Pod", R"({"spec": {"ephemeralContainers": [
    {"securityContext": {"seLinuxOptions": {"level": "s0"}}}]}})"),
              ElementsAre(StartsWith("spec.ephemeralContainers[0]")));
  const auto labeled = parsed(R"({"spec": {"securityContext": {"seLinuxOptions": {"type": "spc_t"}}}})");
  EXPECT_TRUE(missing_for("Pod", labeled).empty()) << "such a pod can be healthy";
}

TEST(missing, a_thing_is_told_once_at_its_first_place) {
  EXPECT_THAT(told("Pod", R"({"spec": {"volumes": [{"name": "a", "emptyDir": {}}, {"name": "b", "cephfs": {}},
    {"name": "c", "cephfs": {}}]}})"),
              ElementsAre(StartsWith("spec.volumes[1]: this volume type cannot be mounted")));
}

TEST(missing, what_was_there_before_is_not_told_again) {
  auto old = parsed(R"({"spec": {"template": {"spec": )" + with_cephfs + "}}}");
  EXPECT_EQ(told_on_write("Deployment", old, &old), texts{});
  auto plain = parsed(R"({"spec": {"template": {"spec": {"volumes": [{"name": "c", "emptyDir": {}}]}}}})");
  EXPECT_EQ(told_on_write("Deployment", old, &plain).size(), 1u);
  auto schema = parsed(R"({"spec": {"rules": []}})");
  auto empty = parsed("{}");
  EXPECT_EQ(told_on_write("FlowSchema", schema, &empty), texts{});
}

} // namespace
} // namespace troupe::policies::coverage
