#include "fixture.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "tests/support/unreadable_object.hpp"

namespace troupe::actors::node_api {
namespace {

using policies::network_policy::peers_type, policies::network_policy::policies_type;

struct excerpts_test : node_api_fixture {
  static std::string running(const std::string& message = "private") {
    return R"({"spec": {"nodeName": "n2"}, "status": {"podIP": "10.0.0.1", "message": ")" + message + "\"}}";
  }
};

TEST_F(excerpts_test, a_node_knows_the_pods_of_others_only_as_peers_and_while_there_is_a_policy) {
  start();
  put(pods, "a", "far", running());
  worker n1(*this, peers_type);
  auto api = open("n1");
  n1.connect(api);
  EXPECT_EQ(n1.names(), list{});
  put(policies_type, "b", "p");
  ASSERT_EQ(n1.names(), list{"a/far"});
  EXPECT_EQ(n1.table.find({"a", "far"})->encoded()->find("private"), std::string::npos);
  EXPECT_EQ(names(cache_of(api, "pods")), list{});
  put(pods, "a", "far", running("something else"));
  n1.receive();
  EXPECT_EQ(n1.changes, 1u) << "what is not in the excerpt is no change";
  erase(policies_type, "b", "p");
  EXPECT_EQ(n1.names(), list{});
}

TEST_F(excerpts_test, more_peers_at_once_than_the_history_holds_reach_the_node) {
  start();
  for (int i = 0; i < 10; ++i)
    put(pods, "a", "p" + std::to_string(i), running());
  worker n1(*this, peers_type);
  n1.connect(open("n1", {.history_max = 4}));
  put(policies_type, "b", "p");
  EXPECT_EQ(n1.names().size(), 10u);
}

TEST_F(excerpts_test, a_node_gets_the_keys_of_our_ingresses_and_no_secret) {
  start();
  put(policies::ingress::classes_type, "", "ours", R"({"spec": {"controller": "troupe.dev/ingress"}})");
  for (std::string name : {"ours", "theirs"})
    put(policies::ingress::ingresses_type, "a", name,
        R"({"spec": {"ingressClassName": ")" + name + R"(", "tls": [{"secretName": "s"}]}})");
  worker n1(*this, policies::ingress::served_type);
  auto api = open("n1");
  n1.connect(api);
  auto key = [&] {
    n1.receive();
    return std::string(api::string_at(n1.table.find({"a", "ours"})->body(), {"secrets", "s", "tls.key"}, "none"));
  };
  ASSERT_EQ(n1.names(), list{"a/ours"});
  put(secrets, "a", "s", R"({"data": {"tls.key": "K"}})");
  EXPECT_EQ(key(), "K");
  EXPECT_EQ(names(cache_of(api, "secrets")), list{});
  erase(secrets, "a", "s");
  EXPECT_EQ(key(), "none");
  erase(policies::ingress::classes_type, "", "ours");
  EXPECT_EQ(n1.names(), list{});
}

TEST_F(excerpts_test, an_unreadable_secret_keeps_its_certificate_but_not_its_passwords) {
  start();
  put(policies::ingress::classes_type, "", "ours", R"({"spec": {"controller": "troupe.dev/ingress"}})");
  put(policies::ingress::ingresses_type, "a", "web", R"({"metadata": {"name": "web", "namespace": "a",
    "annotations": {"nginx.ingress.kubernetes.io/auth-secret": "s"}},
    "spec": {"ingressClassName": "ours", "tls": [{"secretName": "s"}]}})");
  put(secrets, "a", "s", R"({"data": {"tls.key": "old-key", "auth": "password"}})");
  worker n1(*this, policies::ingress::served_type);
  n1.connect(open("n1"));
  const auto serves = [&](std::string_view value) {
    pass(std::chrono::seconds(6));
    n1.receive();
    return n1.table.find({"a", "web"})->encoded()->find(value) != std::string::npos;
  };
  ASSERT_TRUE(serves("password"));
  put_unreadable(*this, secrets, {"a", "s"});
  EXPECT_TRUE(serves("old-key"));
  EXPECT_FALSE(serves("password"));
  put(secrets, "a", "s", R"({"data": {"tls.key": "new-key"}})");
  put_unreadable(*this, secrets, {"a", "s"});
  EXPECT_TRUE(serves("new-key"));
  erase(secrets, "a", "s");
  EXPECT_FALSE(serves("new-key"));
}

} // namespace
} // namespace troupe::actors::node_api
