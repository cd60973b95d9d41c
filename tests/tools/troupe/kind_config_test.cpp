#include "policies/framework/command_error.hpp"
#include "policies/text/strings.hpp"
#include "tools/local_cluster/kind_config.hpp"
#include <gtest/gtest.h>

namespace troupe::tools::local_cluster {
namespace {

kind_config kind_cluster(const std::string& body) {
  return read_kind_config("kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n" + body, "kind.yaml");
}

std::string kind_error(const std::string& body) try {
  return kind_cluster(body).spec.name;
} catch (const command_error& error) {
  return error.what();
}

TEST(kind_config_test, the_default_is_one_untainted_node) {
  const auto config = kind_cluster("");
  EXPECT_EQ(config.spec.name, "kind");
  EXPECT_EQ(config.spec.nodes, 1);
  EXPECT_TRUE(config.spec.settings_of(1).flags.empty());
  EXPECT_TRUE(config.not_applied.empty());
}

TEST(kind_config_test, control_planes_come_first_and_nodes_keep_their_settings) {
  const auto spec = kind_cluster(R"(nodes:
- role: worker
  labels: {version: 1.10}
  extraPortMappings: [{containerPort: 53, hostPort: 5353, protocol: udp}]
  extraMounts: [{hostPath: ./src, containerPath: /src/, readOnly: yes}]
- role: control-plane)")
                        .spec;
  EXPECT_EQ(spec.control_planes, 1);
  EXPECT_EQ(spec.settings_of(1).flags.at(0), "--node-taint=node-role.kubernetes.io/control-plane=:NoSchedule");
  EXPECT_EQ(text::join(spec.settings_of(2).flags, " "), "--node-label=version=1.10");
  EXPECT_EQ(spec.ports.at(0).text(), "0.0.0.0:5353:53/udp");
  EXPECT_EQ(spec.ports.at(0).node, 2);
  EXPECT_EQ(spec.settings_of(2).mounts.at(0).node_path, "/src");
  EXPECT_TRUE(spec.settings_of(2).mounts.at(0).read_only);
}

TEST(kind_config_test, patches_become_flags) {
  const auto config = kind_cluster(R"(nodes:
- {}
- {role: worker, kubeadmConfigPatches: ["{kind: KubeletConfiguration, maxPods: 20}"]}
kubeadmConfigPatches:
- |
  kind: InitConfiguration
  nodeRegistration: {taints: [], kubeletExtraArgs: [{name: node-labels, value: ingress-ready=true}]}
  ---
  kind: KubeletConfiguration
  maxPods: 200
- |
  kind: ClusterConfiguration
  apiServer:
    extraArgs: {audit-policy-file: /etc/audit/policy.yaml}
    extraVolumes: [{name: audit, hostPath: /policies, mountPath: /etc/audit/}]
containerdConfigPatches:
- |
  [plugins."io.containerd.grpc.v1.cri".registry.mirrors."localhost:5001"]
    endpoint = ["http://kind-registry:5000"])");
  EXPECT_EQ(text::join(config.spec.settings_of(1).flags, " "), "--node-label=ingress-ready=true --max-pods=200");
  EXPECT_EQ(text::join(config.spec.settings_of(2).flags, " "), "--max-pods=20");
  EXPECT_EQ(text::join(config.spec.up_flags, " "), "--audit-policy-file=/policies/policy.yaml");
  EXPECT_EQ(config.spec.registries.at(0), 5001);
  EXPECT_EQ(text::join(config.not_applied, "\n"), "");
}

TEST(kind_config_test, arguments_and_kubelet_fields_become_the_settings_of_the_same_name) {
  const auto config = kind_cluster(R"(kubeadmConfigPatches:
- "{kind: ClusterConfiguration, apiServer: {extraArgs: {service-node-port-range: 20000-32767}}}"
- "{kind: KubeletConfiguration, evictionHard: {memory.available: 1Mi}, allowedUnsafeSysctls: [net.a, net.b]}"
- "{kind: KubeletConfiguration, maxPods: 5000}"
kubeadmConfigPatchesJSON6902:
- {kind: ClusterConfiguration, patch: "[{op: add, path: /apiServer/certSANs/-, value: docker}]"})");
  EXPECT_EQ(text::join(config.spec.up_flags, " "), "--service-node-port-range=20000-32767 --tls-san=docker");
  EXPECT_EQ(text::join(config.spec.settings_of(1).flags, " "),
            "--eviction-hard=memory.available<1Mi --allowed-unsafe-sysctls=net.a,net.b");
  ASSERT_EQ(config.not_applied.size(), 1U);
  EXPECT_TRUE(config.not_applied[0].starts_with("kubeadmConfigPatches[2]: KubeletConfiguration maxPods ("));
}

TEST(kind_config_test, mirrors_and_logins_of_containerd_become_files) {
  const auto config = kind_cluster(R"(containerdConfigPatches:
- |
  [plugins.cri.registry.mirrors."docker.io"]
    endpoint = ["https://mirror.example", "http://cache:5000"]
  [plugins.cri.registry.configs."mirror.example"]
    auth = {username = "a", password = "b"}
    tls.insecure_skip_verify = true
- plugins.cri.containerd.snapshotter = "native"
)");
  EXPECT_TRUE(config.spec.data_files.at("certs.d/docker.io/hosts.toml")
                  .starts_with("\n[host.\"https://mirror.example/v2\"]\noverride_path = true\nskip_verify = true\n"));
  EXPECT_EQ(config.spec.data_files.at("config.json"), R"({"auths":{"mirror.example":{"auth":"YTpi"}}})");
  ASSERT_EQ(config.not_applied.size(), 2U);
  EXPECT_NE(config.not_applied[0].find("endpoint[1]: nodes cannot resolve"), std::string::npos);
  EXPECT_TRUE(config.not_applied[1].ends_with("snapshotter: nodes do not run containerd"));
}

TEST(kind_config_test, each_field_that_is_not_applied_is_named_once) {
  const auto config = kind_cluster(R"(featureGates: {Example: true}
networking: {ipFamily: dual, podSubnet: "fd00::/56,10.9.1.0/16", disableDefaultCNI: true}
kubeadmConfigPatches: ["{kind: ClusterConfiguration, etcd: {local: {dataDir: /tmp}}}"]
nodes: [{image: kindest/node}, {extraMounts: [{hostPath: /run/a.sock, containerPath: /a}]}])");
  std::string fields;
  for (const auto& line : config.not_applied)
    fields += line.substr(0, line.find(' ') + 1);
  EXPECT_EQ(fields, "networking.ipFamily: networking.podSubnet: nodes[0].image: kubeadmConfigPatches[0]: "
                    "nodes[1].extraMounts[0]: featureGates.Example: ");
  EXPECT_TRUE(config.not_applied.at(3).ends_with("etcd.local.dataDir"));
  EXPECT_EQ(config.spec.up_flags.at(0), "--cluster-cidr=10.9.0.0/16");
  EXPECT_TRUE(config.spec.disables("network"));
  EXPECT_FALSE(config.spec.disables("proxy"));
}

TEST(kind_config_test, errors_name_the_line_and_the_field) {
  for (const auto& [body, expected] : {std::pair{"node: []", "did you mean nodes?"},
                                       {"nodes: 3", "nodes must be a list"},
                                       {"nodes: [worker]", "nodes[0] must be a mapping"},
                                       {"nodes: [{role: master}]", "nodes[0].role must be"},
                                       {"nodes: [{role: worker}]", "1 to 7 control-plane nodes"},
                                       {"networking: {apiServerPort: 70000}", "must be a port number"},
                                       {"containerdConfigPatches: ['[a']", "is not valid TOML"},
                                       {"kubeadmConfigPatches: ['a: [']", "is not valid YAML"}}) {
    const auto error = kind_error(body);
    EXPECT_TRUE(error.starts_with("kind.yaml: line 3")) << error;
    EXPECT_NE(error.find(expected), std::string::npos) << error;
  }
}

} // namespace
} // namespace troupe::tools::local_cluster
