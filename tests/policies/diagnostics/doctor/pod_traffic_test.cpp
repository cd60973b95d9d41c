#include "policies/diagnostics/doctor/pod_traffic.hpp"
#include "tests/policies/diagnostics/doctor/verdicts.hpp"

namespace troupe::policies::doctor {
namespace {

TEST(doctor_pod_traffic, a_ready_node_uses_its_smallest_image) {
  auto node = api::json::parse(R"({"status": {"nodeInfo": {"architecture": "amd64"},
    "conditions": [{"type": "Ready", "status": "True"}],
    "images": [{"names": ["big"], "sizeBytes": 9}, {"names": ["s@sha256:1", "s:1"], "sizeBytes": 2}, {"sizeBytes": 1}]}})")
                  .as_object();
  const auto plan = [&](const probe_options& options) { return plan_probes(api::json::array(1, node), options)[0]; };
  EXPECT_EQ(plan({"amd64", ""}).image, "s:1");
  EXPECT_EQ(plan({"arm64", ""}).skipped, "the node has another CPU architecture");
  api::erase_at(node, {"status", "images"});
  EXPECT_EQ(plan({"amd64", ""}).skipped, "the node's status lists no image");
  EXPECT_EQ(plan({"amd64", "mine"}).image, "mine");
  api::erase_at(node, {"status", "conditions"});
  EXPECT_EQ(plan({"amd64", "mine"}).skipped, "the node is not Ready");
  api::set_at(node, {"status", "nodeInfo", "containerRuntimeVersion"}, "hollow://1");
  EXPECT_EQ(plan({"amd64", "mine"}).skipped, "simulated nodes run no containers");
}

TEST(doctor_pod_traffic, only_an_image_that_the_user_named_is_pulled) {
  const auto pull_policy = [](const char* image) {
    return api::json::value(probe_pod("p", {"a", "i"}, {}, {"", image}))
        .at_pointer("/spec/containers/0/imagePullPolicy");
  };
  EXPECT_EQ(pull_policy(""), "Never");
  EXPECT_EQ(pull_policy("i"), "IfNotPresent");
}

TEST(doctor_pod_traffic, an_image_error_ends_the_wait) {
  const auto waiting = [](const std::string& reason) {
    const auto state = R"({"state": {"waiting": {"reason": ")" + reason + R"("}}})";
    return probe_pod_problem(
        api::json::parse(R"({"status": {"phase": "Pending", "containerStatuses": [)" + state + "]}}").as_object());
  };
  EXPECT_FALSE(waiting("ContainerCreating").is_final);
  EXPECT_TRUE(waiting("ErrImageNeverPull").is_final);
  EXPECT_EQ(waiting("ErrImagePull").text, "the pod is Pending: ErrImagePull");
}

TEST(doctor_pod_traffic, every_path_must_carry_a_full_size_packet) {
  const auto check = [](const char* output) {
    return check_pod_traffic({{.node = "a", .echo_address = "1", .output = "1500 1500\n1450 1450\n"},
                              {.node = "idle", .skipped = "no image", .fix = "Load one."},
                              {.node = "b", .echo_address = "2", .output = output}});
  };
  EXPECT_EQ(verdicts(check("1450 1450\n1500 1500\n")), "pod-traffic=passed pod-traffic=skipped");
  EXPECT_EQ(verdicts(check("0 0\n29 1500\n")), "pod-traffic=failed pod-traffic=failed pod-traffic=skipped");
  EXPECT_EQ(check("0 1450\n1500 1500\n")[0].message, "Pods on b get no reply from pods on a");
  for (const auto* invalid : {"", "1450 1450\n", "1450\n1500\n", "a b\nc d\n"})
    EXPECT_EQ(verdicts(check(invalid)), "pod-traffic=skipped pod-traffic=skipped") << invalid;
  EXPECT_EQ(verdicts(check_pod_traffic({})), "pod-traffic=skipped");
}

} // namespace
} // namespace troupe::policies::doctor
