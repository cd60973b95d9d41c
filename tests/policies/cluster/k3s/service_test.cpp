#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/cluster/k3s/settings.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::k3s {

TEST(K3sService, FlagsOverrideTheFileAndVariablesDoNot) {
  auto config = kubectl::read_document("{disable: servicelb, node-name: file, flannel-iface: eth0}").as_object();
  const auto skipped = merge_service(config, R"([Service]
ExecStart=/usr/local/bin/k3s server --docker
ExecStart=
ExecStart=/usr/local/bin/k3s \
    server $MORE \
    '--disable' \
# '--debug' \
    'traefik' --cluster-init "--flannel-iface=eth1" --kubelet-arg '--eviction-hard=a\<5%%' -i ${IP} \
)",
                                     "K3S_URL='https://a'\r\nK3S_NODE_NAME=variable\nHTTP_PROXY=hidden\n");
  EXPECT_EQ(config, kubectl::read_document(R"({disable: [servicelb, traefik], node-name: file, flannel-iface: eth1,
    cluster-init: 'true', kubelet-arg: ['--eviction-hard=a<5%'], server: 'https://a'})")
                        .as_object());
  ASSERT_EQ(skipped.size(), 3U);
  EXPECT_EQ(skipped[1].source, "node-ip");
  EXPECT_EQ(skipped[2].source, "HTTP_PROXY");
  EXPECT_THROW((void)merge_service(config, "ExecStart=/wrapper", ""), kubectl::failure);
}

TEST(K3sService, OnlyTheVariablesThatK3sReadsApply) {
  json::object config;
  const auto rest =
      merge_service(config, "ExecStart=k3s server", "K3S_DISABLE=coredns\nK3S_KUBECONFIG_GROUP=adm\nTZ=Asia/Tokyo");
  EXPECT_EQ(config, kubectl::read_document("{write-kubeconfig-group: adm}").as_object());
  EXPECT_EQ(rest.at(0).source, "K3S_DISABLE");
  EXPECT_EQ(settings_of(rest), kubectl::read_document("{time-zone: Asia/Tokyo}").as_object());
  EXPECT_EQ(environment_files("EnvironmentFile=/a\nEnvironmentFile=\nEnvironmentFile=-/etc/default/%N", "k3s"),
            words(1, "/etc/default/k3s"));
}

} // namespace troupe::policies::k3s
