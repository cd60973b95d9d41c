#include "tests/policies/diagnostics/why/logging_pod.hpp"

namespace troupe::policies::inspection {
namespace {

struct addon_rules : logging_pod {
  std::string cause_with_mount(const std::string& path, const std::string& status) const {
    fake_api cluster;
    cluster.log = output;
    cluster.add("Node", "n",
                R"("status": {"conditions": [{"type": "Ready", "status": "True"}],
      "nodeInfo": {"containerRuntimeVersion": ")" +
                    runtime + "\"}}");
    cluster.add("Pod", "p",
                R"("spec": {"nodeName": "n", "nodeSelector": {"nvidia.com/gpu.deploy.dcgm": "true"},
      "containers": [{"name": "app", "volumeMounts": [{"name": "v", "mountPath": "/v"}]}],
      "volumes": [{"name": "v", "hostPath": {"path": ")" +
                    path + R"("}}]}, "status": )" + status);
    if (!warning.empty())
      cluster.add("Event", "e", R"("type": "Warning", "reason": "FailedMount", "involvedObject": {"uid": "p"},
        "message": ")" + warning + "\"");
    const auto result = cluster.diagnose("pod/p");
    const auto* found = root_cause(result.reasons);
    return found ? found->code : "none";
  }

  std::string runtime = "troupe://embedded", output, warning;
  std::string pending = R"({"phase": "Pending"})";
  std::string crashed = R"({"phase": "Running", "containerStatuses": [
    {"name": "app", "state": {"terminated": {"exitCode": 1, "reason": "Error"}}}]})";
};

TEST_F(addon_rules, a_crash_needs_a_log_line_about_the_runtime) {
  output = "fatal: the license has expired";
  EXPECT_EQ(cause_with_mount("/run/containerd/containerd.sock", crashed), "Error");
  output = "fatal: cannot create the containerd client";
  for (const auto* path : {"/run/containerd/containerd.sock", "/var/run/containerd/", "/run/k3s/containerd"})
    EXPECT_EQ(cause_with_mount(path, crashed), "NeedsContainerd") << path;
  EXPECT_EQ(cause_with_mount("/var/run/docker.sock", crashed), "Error");
  output = "dial unix /runtime/sock-dir/containerd.sock: connect: no such file or directory";
  EXPECT_EQ(cause_with_mount("/run", crashed), "NeedsContainerd");
  runtime = "containerd://2.1.0";
  EXPECT_NE(cause_with_mount("/run/containerd", crashed), "NeedsContainerd");
}

TEST_F(addon_rules, a_pending_pod_needs_a_matching_event) {
  warning = "hostPath type check failed: /data is not a directory";
  EXPECT_EQ(cause_with_mount("/run/containerd/containerd.sock", pending), "FailedMount");
  warning = "hostPath type check failed: /run/containerd/containerd.sock is not a socket file";
  EXPECT_EQ(cause_with_mount("/run/containerd/containerd.sock", pending), "NeedsContainerd");
  warning = R"(no runtime for \"nvidia\" is configured)";
  EXPECT_EQ(cause_with_mount("/run/nvidia", pending), "NeedsContainerd");
}

TEST_F(addon_rules, a_ready_pod_stays_healthy) {
  EXPECT_EQ(cause_with_mount("/run/containerd",
                             R"({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]})"),
            "none");
}

TEST_F(addon_rules, longhorn_needs_the_kubelet_directory) {
  state = R"({"terminated": {"exitCode": 1}})";
  const auto result = diagnose("level=fatal msg=\"Error deploying driver: failed to get arg root-dir.\"");
  const auto* found = root_cause(result.reasons);
  ASSERT_NE(found, nullptr);
  EXPECT_THAT(found->fix, testing::HasSubstr("csi.kubeletRootDir=/var/lib/kubelet"));
}

} // namespace
} // namespace troupe::policies::inspection
