#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/text/base64.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct cluster_info : testing::Test {
  const api::group_resource maps{"", "configmaps"}, secrets{"", "secrets"};
  world w;
  std::vector<cluster::node_record> members{
      {.id = 1, .name = "worker", .address = "10.0.0.1"},
      {.id = 2, .name = "a", .control_plane = true, .address = "10.0.0.2", .api_port = 6443},
      {.id = 3, .name = "b", .control_plane = true, .address = "10.0.0.3", .api_port = 7443}};

  plan next() { return plan_cluster_info({w.table(maps), w.table(secrets), members, "CA"}, w.now); }
  std::string settled(std::string_view key) {
    w.run(next());
    EXPECT_TRUE(next().idle());
    return std::string(api::string_at(w.table(maps).find(cluster_info_key)->body(), {"data", key}));
  }
  void add_token(std::string_view usage) {
    auto body = document("{'metadata':{'name':'bootstrap-token-abc123','namespace':'kube-system'},"
                         "'type':'bootstrap.kubernetes.io/token'}");
    body["data"] = json::object{{"token-id", text::encode_base64("abc123")},
                                {"token-secret", text::encode_base64("tokenSecret")},
                                {usage, text::encode_base64("true")}};
    w.put(secrets, std::move(body));
  }
};

TEST_F(cluster_info, names_the_ca_and_follows_the_oldest_api_server) {
  EXPECT_TRUE(settled("kubeconfig").ends_with("certificate-authority-data: Q0E=\n    server: https://10.0.0.2:6443\n"));
  members[1].removed = true;
  EXPECT_TRUE(settled("kubeconfig").ends_with("https://10.0.0.3:7443\n"));
}

TEST_F(cluster_info, keeps_an_edited_kubeconfig_and_signs_it_with_each_signing_token) {
  w.run(next());
  w.edit(maps, cluster_info_key, [](auto& body) { body["data"] = json::object{{"kubeconfig", "payload"}}; });
  add_token("usage-bootstrap-authentication");
  EXPECT_EQ(settled("jws-kubeconfig-abc123"), "");
  add_token("usage-bootstrap-signing");
  // Kubernetes' bootstrap signer computes this value for the same input.
  EXPECT_EQ(settled("jws-kubeconfig-abc123"),
            "eyJhbGciOiJIUzI1NiIsImtpZCI6ImFiYzEyMyJ9..QSxpUG7Q542CirTI2ECPSZjvBOJURUW5a7XqFpNI958");
  w.remove(secrets, {"kube-system", "bootstrap-token-abc123"});
  EXPECT_EQ(settled("jws-kubeconfig-abc123"), "");
  EXPECT_EQ(settled("kubeconfig"), "payload");
}

} // namespace
} // namespace troupe::policies::controllers
