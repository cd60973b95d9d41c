#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/cluster/k3s/registries.hpp"
#include "policies/runtime/interface/registry_hosts.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::k3s {
namespace {

using kubectl::read_document;

TEST(K3sRegistries, TheRuntimeReadsTheSameEndpoints) {
  const auto document = read_document(R"yaml(
mirrors:
  docker.io: {endpoint: ["https://z/", "localhost:5000"], rewrite: {"^(.*)$": "hub/$1"}}
  quay.io: {endpoint: [z], rewrite: {"^a/(.*)": "b/$1"}}
  "*": {endpoint: ["http://all/api"]}
  ../x: {endpoint: [z]}
configs:
  z: {tls: {ca_file: /ca}, auth: {username: a, password: b, identity_token: c}}
)yaml");
  const auto endpoints = [&](const std::string& registry, bool mirrors_only) {
    const auto hosts = oci::parse_hosts(translate_registries(document, mirrors_only).hosts.at(registry), "/", registry);
    std::string out;
    for (const auto& host : hosts.value())
      out += fmt::format("{}({}) ", host.url, kubectl::join(host.ca_files, ","));
    return out;
  };
  EXPECT_EQ(endpoints("docker.io", true), "https://z/v2/hub(/ca) http://localhost:5000/v2/hub() ");
  EXPECT_EQ(endpoints("z", false), "http://all/api() https://z/v2(/ca) ");
  EXPECT_EQ(endpoints("quay.io", false), "https://quay.io/v2() ");
  const auto files = translate_registries(document, false);
  EXPECT_EQ(json::serialize(files.auths), R"({"z":{"auth":"YTpi","identitytoken":"c"}})");
  EXPECT_EQ(files.skipped.size(), 2U);
  EXPECT_THROW((void)translate_registries(read_document("mirrors: [a]"), false), kubectl::failure);
}

TEST(K3sRegistries, ALoginWithoutAPasswordIsReported) {
  const auto document = read_document("configs: {z: {auth: {username: a}}}");
  EXPECT_EQ(translate_registries(document, false).skipped.at(0).source, "configs z auth");
}

} // namespace
} // namespace troupe::policies::k3s
