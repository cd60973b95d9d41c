#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

json::value two_configs() {
  return merge_configs(
      {{"/a/config", read_document("{users: [{name: u, user: {client-key: key, exec: {command: sh}}}]}")},
       {"/none", nullptr},
       {"/b/config", read_document("{current-context: c, users: [{name: u, user: {token: t}}], clusters: [{name: k, "
                                   "cluster: {server: s, certificate-authority-data: eA==}}], contexts: [{name: c, "
                                   "context: {cluster: k, user: u, namespace: shop}}]}")}},
      true);
}

TEST(KubectlClientConfig, TheFirstEntryCountsWholly) {
  const auto chosen = choose_context(two_configs(), {});
  EXPECT_EQ(go_json(chosen.user), R"({"client-key":"/a/key","exec":{"command":"sh"}})");
  EXPECT_EQ(chosen.ns, "shop");
}

TEST(KubectlClientConfig, PreferencesAndExtensionsAppearOnlyIfTheyAreSet) {
  const config_file empty{"/a", read_document("{preferences: {colors: false, extensions: []}, extensions: []}")};
  const config_file set{"/b", read_document("{preferences: {colors: true}, extensions: [{name: x, extension: {}}]}")};
  const auto without = merge_configs({empty}, false), with = merge_configs({empty, set}, false);
  EXPECT_FALSE(view(without)["preferences"] || view(without)["extensions"]);
  EXPECT_EQ(view(with)["preferences"].text(), R"({"colors":true})");
  EXPECT_EQ(view(with)["extensions"].text(), R"([{"extension":{},"name":"x"}])");
}

TEST(KubectlClientConfig, FlagsGoFirst) {
  arguments flags;
  flags.set("insecure-skip-tls-verify", "true");
  flags.set("server", "other");
  EXPECT_EQ(go_json(choose_context(two_configs(), flags).cluster),
            R"({"insecure-skip-tls-verify":true,"server":"other"})");
  flags.set("user", "none");
  EXPECT_THROW(std::ignore = choose_context(two_configs(), flags), failure);
}

TEST(KubectlClientConfig, ImpersonatedAttributesNeedAUser) {
  arguments flags;
  flags.set("as-user-extra", "example.com/scope=a=b");
  EXPECT_THROW(std::ignore = choose_context(two_configs(), flags), failure);
  flags.set("as", "jo");
  EXPECT_EQ(view(choose_context(two_configs(), flags).user)["as-user-extra"].text(),
            R"({"example.com/scope":["a=b"]})");
}

} // namespace
} // namespace troupe::policies::kubectl
