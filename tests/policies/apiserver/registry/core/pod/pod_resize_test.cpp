#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {

api::json::object running_pod() {
  auto pod = api::json::parse(valid_pod).as_object();
  apply_change(pod, {"metadata.resourceVersion", R"("5")"});
  apply_change(pod, {"spec.containers[0].resources", R"({"requests":{"cpu":"1","memory":"1Gi"}})"});
  apply_change(pod, {"status", R"({"qosClass":"Burstable","containerStatuses":[
    {"name":"c","state":{"running":{}},"resources":{"requests":{"cpu":"1"}}}]})"});
  return pod;
}

void expect_resize(std::string_view name, const std::vector<change>& changes, std::vector<std::string> errors) {
  SCOPED_TRACE(name);
  auto old = running_pod(), pod = old;
  for (auto& c : changes)
    apply_change(pod, c);
  expect_errors(validate_resize(pod, old), std::move(errors));
}

} // namespace

TEST(pod_resize, changes_cpu_and_memory_only) {
  expect_resize("more", {{"spec.containers[0].resources.requests.cpu", R"("2")"}}, {});
  expect_resize("a limit as well", {{"spec.containers[0].resources.limits", R"({"cpu":"2"})"}}, {});
  expect_resize("no request any more", {{"spec.containers[0].resources.requests.cpu", "-"}},
                {"spec.containers[0].resources.requests: Forbidden: resource requests cannot be removed"});
  expect_resize("another resource", {{"spec.containers[0].resources.requests.ephemeral-storage", R"("1Gi")"}},
                {"spec: Forbidden: only cpu and memory resources are mutable"});
  expect_resize("another class of quality", {{"spec.containers[0].resources.limits", R"({"cpu":"1","memory":"1Gi"})"}},
                {"spec: Invalid value: \"Burstable\": Pod QOS Class may not change as a result of resizing"});
}

TEST(pod_resize, keeps_the_containers) {
  expect_resize("another name", {{"spec.containers[0].name", R"("d")"}},
                {"spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize"});
}

TEST(pod_resize, needs_a_node_that_can) {
  auto old = running_pod();
  apply_change(old, {"status.containerStatuses[0].resources", "-"});
  auto pod = old;
  apply_change(pod, {"spec.containers[0].resources.requests.cpu", R"("2")"});
  expect_errors(validate_resize(pod, old), {"spec: Forbidden: Pod running on node without support for resize"});
  apply_change(old, {"metadata.annotations.\"kubernetes.io/config.mirror\"", R"("x")"});
  expect_errors(validate_resize(pod, old), {": Forbidden: static pods cannot be resized"});
}

} // namespace troupe::policies::validation
