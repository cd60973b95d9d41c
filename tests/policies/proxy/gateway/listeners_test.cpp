#include "world.hpp"

namespace troupe::policies::gateway {
namespace {

using gateway_listeners = gateway_world;

TEST_F(gateway_listeners, none_of_those_that_cannot_be_told_apart_wins) {
  put_gateway(http + R"(, {"name": "same", "protocol": "HTTP", "port": 80},
    {"name": "named", "protocol": "HTTP", "port": 80, "hostname": "a.example"},
    {"name": "udp", "protocol": "UDP", "port": 80})");
  EXPECT_EQ(said(listener_status(0), "Conflicted"), "True HostnameConflict");
  EXPECT_EQ(said(listener_status(1), "Programmed"), "False Invalid");
  EXPECT_EQ(said(listener_status(2), "Programmed"), "True Programmed");
  EXPECT_EQ(said(listener_status(3), "Accepted"), "False UnsupportedProtocol");
  EXPECT_EQ(said(gateway_status(), "Accepted"), "True ListenersNotValid");
}

TEST_F(gateway_listeners, a_certificate_of_another_namespace_needs_a_grant_and_is_read_once) {
  const std::string https = R"({"name": "s", "protocol": "HTTPS", "port": 443,
    "tls": {"certificateRefs": [{"name": "key", "namespace": "b"}]}})";
  put_gateway(https);
  put(secrets_type, "b/key", R"({"wrong": "no PEM"})");
  EXPECT_EQ(said(listener_status(0), "ResolvedRefs"), "False RefNotPermitted");
  put(grants_type, "b/keys", R"({"from": [{"group": "gateway.networking.k8s.io", "kind": "Gateway", "namespace": "a"}],
    "to": [{"kind": "Secret"}]})");
  EXPECT_EQ(said(listener_status(0), "ResolvedRefs"), "False InvalidCertificateRef");
  put(secrets_type, "b/key", "{}");
  EXPECT_EQ(said(listener_status(0), "Programmed"), "True Programmed");
  EXPECT_EQ(checks, 2);
  put_gateway(https, R"(, "tls": {"frontend": {"default": {"validation": {}}}})");
  EXPECT_EQ(said(listener_status(0), "Accepted"), "False UnsupportedValue") << "clients would not be validated";
}

} // namespace
} // namespace troupe::policies::gateway
