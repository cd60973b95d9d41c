#include "policies/api/editors/core_v1.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

TEST(editor, creates_parents_and_encodes_values) {
  json::object document;
  const corev1::pod_editor pod(document);
  pod.metadata().set_namespace("shop").set_in_labels("app", "web").add_to_finalizers("example.com/keep");
  pod.spec().add_to_containers().set_name("web").resources().set_in_limits("cpu", quantity::from_milli(1500));
  pod.status().set_start_time(time_point(std::chrono::seconds(1)));
  EXPECT_EQ(document, json::parse(R"({
    "metadata": {"namespace": "shop", "labels": {"app": "web"}, "finalizers": ["example.com/keep"]},
    "spec": {"containers": [{"name": "web", "resources": {"limits": {"cpu": "1500m"}}}]},
    "status": {"startTime": "1970-01-01T00:00:01Z"}})"));
}

TEST(editor, copies_views_and_removes_fields) {
  auto document = json::parse(R"({"metadata": {"labels": {"a": "1"}}, "spec": {"nodeName": "n"}})").as_object();
  const corev1::pod_editor pod(document);
  pod.metadata().set_annotations(pod.view().labels()).erase_from_labels("a").erase_from_labels("missing");
  pod.spec().clear_node_name();
  EXPECT_EQ(document, json::parse(R"({"metadata": {"annotations": {"a": "1"}}, "spec": {}})"));
}

} // namespace
} // namespace troupe::api
