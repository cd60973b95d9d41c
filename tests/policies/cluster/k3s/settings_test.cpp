#include "policies/api/cli/manifests.hpp"
#include "policies/cluster/k3s/settings.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::k3s {
namespace {

using kubectl::read_document;

TEST(K3sSettings, LaterFilesReplaceOrAppend) {
  json::object merged;
  for (const auto* file : {"{server: x, tls-san: a, node-label: [a=1], disable: traefik}",
                           "{tls-san+: [b], node-label: [b=2], flannel-backend: none, disable-kube-proxy: 'false'}"})
    merge_config(merged, read_document(file).as_object());
  EXPECT_EQ(settings_of(translate_config(merged, {})),
            read_document("{tls-san: 'a,b', node-label: b=2, disable: 'traefik,network'}").as_object());
}

TEST(K3sSettings, PathsOfK3sAndTokensAreReportedButNotUsed) {
  const auto config = read_document("{server: x, data-dir: /k, token: hidden, typo: x, kubelet-arg: [config=/k]}");
  const auto all = translate_config(config.as_object(), {"data-dir", "config"});
  EXPECT_EQ(all.size(), 5U);
  for (const auto& each : all) {
    EXPECT_EQ(each.setting + each.value, "");
    EXPECT_NE(each.note, "");
  }
}

TEST(K3sSettings, EachArgumentGetsItsEquivalent) {
  const json::value arguments = json::array{"--max-pods=200", "other=1"};
  EXPECT_EQ(equivalent_of("kubelet-arg", arguments, {"max-pods"}),
            "write \"max-pods: 200\"; kubelet-arg other: Troupe has no equivalent");
  EXPECT_EQ(equivalent_of("typo", arguments, {}), "");
}

TEST(K3sSettings, AKubeletConfigurationBecomesArguments) {
  auto config = read_document("{kubelet-arg: [config=/k, max-pods=7]}").as_object();
  expand_kubelet_config(config, [](const std::string&) {
    return read_document("{kind: K, maxPods: '9', evictionHard: {memory.available: 1Gi}, other: x}").as_object();
  });
  EXPECT_EQ(kubectl::join(view(config.at("kubelet-arg")).texts(), " "),
            "max-pods=7 eviction-hard=memory.available<1Gi other=x");
}

TEST(K3sSettings, ACompleteS3DestinationIsTranslated) {
  auto config = read_document("{etcd-s3: 'true', etcd-s3-bucket: b, etcd-s3-folder: /f/, etcd-s3-access-key: a, "
                              "etcd-s3-region: r, node-name: MyHost, server: x}")
                    .as_object();
  EXPECT_FALSE(take_s3_destination(config));
  config["etcd-s3-secret-key"] = "s";
  const auto found = take_s3_destination(config).value();
  EXPECT_EQ(found.url, "https://s3.r.amazonaws.com/b/f/troupe");
  EXPECT_EQ(found.credentials, "[default]\naws_access_key_id = a\naws_secret_access_key = s\n");
  EXPECT_EQ(settings_of(translate_config(config, {})),
            read_document("{backup-s3-region: r, node-name: myhost}").as_object());
}

} // namespace
} // namespace troupe::policies::k3s
