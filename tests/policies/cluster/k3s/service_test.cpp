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

} // namespace troupe::policies::k3s
