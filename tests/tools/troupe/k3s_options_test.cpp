#include "policies/cluster/k3s/settings.hpp"
#include "tools/troupe/settings.hpp"
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

// Together, the lists have all options of `k3s server` and `k3s agent`, and common arguments of their components.
constexpr std::string_view translated_k3s_options =
    "debug=true bind-address=192.0.2.1 https-listen-port=7443 tls-san=a.test cluster-cidr=10.42.0.0/16 "
    "service-cidr=10.43.0.0/16 service-node-port-range=1000-32767 cluster-domain=a.test "
    "flannel-backend=wireguard-native flannel-iface=lo no-flannel=true etcd-disable-snapshots=true "
    "etcd-snapshot-retention=3 etcd-s3-region=eu-west-1 etcd-s3-endpoint-ca=/proc/self/exe disable=traefik "
    "no-deploy=servicelb disable-scheduler=true disable-kube-proxy=true disable-agent=true node-name=A "
    "node-label=a=b node-taint=a=b:NoSchedule node-ip=192.0.2.1 node-external-ip=192.0.2.2 "
    "image-credential-provider-bin-dir=/bin image-credential-provider-config=/proc/self/exe "
    "container-runtime-endpoint=/run/a.sock kubelet-arg=max-pods=250 kubelet-arg=container-log-max-size=50Mi "
    "kubelet-arg=container-log-max-files=3 kubelet-arg=image-gc-high-threshold=70 "
    "kubelet-arg=image-gc-low-threshold=50 kubelet-arg=system-reserved=cpu=1 kubelet-arg=kube-reserved=memory=1Gi "
    "kubelet-arg=eviction-hard=imagefs.available<1% kubelet-arg=allowed-unsafe-sysctls=net.* "
    "kube-apiserver-arg=--service-node-port-range=80-32767 "
    "kube-apiserver-arg=default-not-ready-toleration-seconds=20 "
    "kube-apiserver-arg=default-unreachable-toleration-seconds=20 kube-apiserver-arg=oidc-client-id=a "
    "kube-apiserver-arg=audit-log-maxage=30 kube-controller-manager-arg=node-monitor-grace-period=20s "
    "kube-controller-arg=node-eviction-rate=1 disable-network-policy=true";
constexpr std::string_view reported_k3s_options =
    "config v vmodule log alsologtostderr advertise-address advertise-port tls-san-security data-dir cluster-dns "
    "flannel-ipv6-masq flannel-external-ip flannel-conf flannel-cni-conf egress-selector-mode servicelb-namespace "
    "write-kubeconfig write-kubeconfig-mode write-kubeconfig-group helm-job-image token token-file agent-token "
    "agent-token-file server cluster-secret cluster-init cluster-reset cluster-reset-restore-path "
    "datastore-endpoint datastore-cafile datastore-certfile datastore-keyfile etcd-expose-metrics "
    "etcd-snapshot-name etcd-snapshot-schedule-cron etcd-snapshot-dir etcd-snapshot-compress etcd-s3 "
    "etcd-s3-endpoint etcd-s3-skip-ssl-verify etcd-s3-access-key etcd-s3-secret-key etcd-s3-bucket etcd-s3-folder "
    "etcd-s3-proxy etcd-s3-config-secret etcd-s3-insecure etcd-s3-timeout default-local-storage-path "
    "disable-cloud-controller disable-helm-controller disable-apiserver "
    "disable-controller-manager disable-etcd embedded-registry supervisor-metrics with-node-id docker "
    "default-runtime image-service-endpoint disable-default-registry-endpoint nonroot-devices pause-image "
    "snapshotter private-registry system-default-registry airgap-extra-registry node-internal-dns node-external-dns "
    "resolv-conf vpn-auth vpn-auth-file protect-kernel-defaults secrets-encryption secrets-encryption-provider "
    "enable-pprof rootless prefer-bundled-bin selinux disable-selinux lb-server-port etcd-arg=data-dir "
    "etcd-arg=quota-backend-bytes kube-proxy-arg=cluster-cidr kube-proxy-arg=metrics-bind-address "
    "kube-proxy-arg=proxy-mode kube-scheduler-arg=bind-address kube-apiserver-arg=anonymous-auth "
    "kubelet-arg=feature-gates kube-cloud-controller-manager-arg=cloud-provider";

policies::k3s::translation translate_k3s_option(const std::string& option) {
  static const auto known = node_setting_names();
  const auto [name, value] = policies::kubectl::cut(option, "=");
  return policies::k3s::translate_setting(name, boost::json::value(value.c_str()), known).at(0);
}

TEST(k3s_options, a_node_accepts_each_translation) {
  for (const auto& option : policies::kubectl::split(translated_k3s_options, ' ')) {
    const auto found = translate_k3s_option(option);
    const auto valid = check_node_setting(found.setting, found.value);
    EXPECT_TRUE(valid.has_value()) << option << ": " << valid.error().message();
  }
}

TEST(k3s_options, all_others_are_reported_without_their_values) {
  for (const auto& option : policies::kubectl::split(reported_k3s_options, ' ')) {
    const auto found = translate_k3s_option(option + "=hidden");
    EXPECT_EQ(found.setting, "") << option;
    EXPECT_NE(found.note, "") << option;
    EXPECT_FALSE(policies::kubectl::has(found.source + found.note, "hidden")) << option;
  }
}

} // namespace
} // namespace troupe::tools
