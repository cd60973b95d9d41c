#include "policies/kubelet/pod/static_pod.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::static_pods {
namespace {

namespace json = api::json;

constexpr const char* web = R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"web","labels":{"app":"web"}},
    "spec":{"containers":[{"name":"app","image":"busybox:1"}]}})";

api::object_ptr take(std::string_view text, std::string_view file = "/m/web.yaml", std::string_view node = "n1") {
  auto pod = read(json::parse(text), file, node);
  EXPECT_TRUE(pod) << pod.error();
  return pod ? *pod : api::object::make({{"metadata", json::object{}}});
}

std::string refusal(std::string_view text) {
  auto pod = read(json::parse(text), "f", "n1");
  return pod ? "none" : pod.error().message();
}

TEST(static_pod, is_named_after_its_node_and_has_defaults) {
  auto pod = take(web);
  EXPECT_EQ(pod->key().text(), "default/web-n1");
  EXPECT_EQ(api::string_at(pod->spec(), {"nodeName"}), "n1");
  EXPECT_EQ(api::string_at(pod->spec(), {"restartPolicy"}), "Always");
  EXPECT_EQ(api::string_at(pod->spec(), {"tolerations"}).size(), 0u);
  EXPECT_EQ(json::serialize(pod->spec().at("tolerations")), R"([{"operator":"Exists","effect":"NoExecute"}])");
  EXPECT_EQ(pod->uid().size(), 32u);
  EXPECT_EQ(api::string_at(pod->annotations(), {"kubernetes.io/config.source"}), "file");
  EXPECT_EQ(api::string_at(pod->annotations(), {"kubernetes.io/config.hash"}), pod->uid());
  EXPECT_FALSE(is_mirror(*pod));
}

TEST(static_pod, another_content_file_or_node_is_another_pod) {
  auto pod = take(web);
  EXPECT_TRUE(same(*pod, *take(web)));
  EXPECT_NE(pod->uid(), take(web, "/m/other.yaml")->uid());
  EXPECT_NE(pod->uid(), take(web, "/m/web.yaml", "n2")->uid());
  std::string changed(web);
  changed.replace(changed.find("busybox:1"), 9, "busybox:2");
  EXPECT_FALSE(same(*pod, *take(changed)));
}

TEST(static_pod, what_needs_the_api_or_is_invalid_is_refused) {
  EXPECT_EQ(refusal(R"({"apiVersion":"v1","kind":"Service"})"), R"(it is not a v1 Pod, but kind "Service" of "v1")");
  EXPECT_EQ(refusal(R"({"apiVersion":"v1","kind":"Pod","metadata":{},"spec":{}})"),
            "invalid pod: name is needed for the pod");
  auto with = [](const std::string& spec) {
    return refusal(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{)" + spec +
                   R"("containers":[{"name":"c","image":"i"}]}})");
  };
  EXPECT_EQ(with(R"("serviceAccountName":"x",)"), "static pods may not reference serviceaccounts");
  EXPECT_EQ(with(R"("volumes":[{"name":"v","secret":{"secretName":"s"}}],)"), "static pods may not reference secrets");
  EXPECT_EQ(with(R"("volumes":[{"name":"v","configMap":{"name":"s"}}],)"), "static pods may not reference configmaps");
  EXPECT_EQ(with(R"("volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"s"}}],)"),
            "static pods may not reference persistentvolumeclaims");
  EXPECT_EQ(
      with(R"("restartPolicy":"Sometimes",)"),
      R"(invalid pod: spec.restartPolicy: Unsupported value: "Sometimes": supported values: "Always", "OnFailure", "Never")");
}

TEST(static_pod, its_mirror_belongs_to_the_node_and_follows_its_status) {
  auto pod = take(web);
  auto node = api::object::make({{"metadata", {{"name", "N1"}, {"uid", "u-n1"}}}});
  auto mirror = api::object::make(mirror_of(*pod, *node));
  EXPECT_TRUE(is_mirror(*mirror));
  EXPECT_TRUE(shows(*mirror, *pod));
  EXPECT_EQ(mirror->uid(), "");
  EXPECT_EQ(api::string_at(*mirror->controller_owner(), {"uid"}), "u-n1");
  auto running = with_status(*pod, {{"phase", "Running"}, {"reason", nullptr}});
  EXPECT_GT(running->revision(), pod->revision());
  EXPECT_EQ(json::serialize(status_changes(*mirror, *running)), R"({"phase":"Running"})");
  auto told = api::object::make({{"metadata", json::object{}}, {"status", {{"phase", "Running"}, {"reason", "x"}}}});
  EXPECT_EQ(json::serialize(status_changes(*told, *running)), R"({"reason":null})");
  EXPECT_TRUE(deleted(*pod, "2026-11-22T12:00:00Z")->deleting());
}

} // namespace
} // namespace troupe::policies::static_pods
