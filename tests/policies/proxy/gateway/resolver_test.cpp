#include "world.hpp"

namespace troupe::policies::gateway {
namespace {

using gateway_resolving = gateway_world;

TEST_F(gateway_resolving, a_listener_chooses_routes_by_namespace_and_hostname) {
  put_gateway(R"({"name": "http", "protocol": "HTTP", "port": 80, "hostname": "*.example"})");
  put_route("a/fits", R"("hostnames": ["a.example", "a.test"])");
  put_route("a/other", R"("hostnames": ["a.test"])");
  put_route("b/far", R"("hostnames": [])");
  EXPECT_EQ(said(parent_status({"a", "fits"}), "Accepted"), "True Accepted");
  EXPECT_EQ(said(parent_status({"a", "other"}), "Accepted"), "False NoMatchingListenerHostname");
  EXPECT_EQ(said(parent_status({"b", "far"}), "Accepted"), "False NotAllowedByListeners");
  EXPECT_EQ(listener_status(0).at("attachedRoutes"), 1);
}

TEST_F(gateway_resolving, a_backend_of_another_namespace_needs_a_grant_for_its_name) {
  put_gateway(http);
  put_route("a/r", R"("rules": [{"backendRefs": [{"name": "db", "namespace": "b", "port": 80, "resolved": true}]}])");
  auto with_grant_for = [&](const std::string& name) {
    put(grants_type, "b/g",
        R"({"from": [{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "namespace": "a"}],
      "to": [{"kind": "Service", "name": ")" +
            name + "\"}]}");
    return said(parent_status({"a", "r"}), "ResolvedRefs");
  };
  EXPECT_EQ(with_grant_for("else"), "False RefNotPermitted");
  EXPECT_EQ(resolve().routes.at(0).rules.at(0).at("backendRefs").at(0).at("resolved"), false);
  EXPECT_EQ(with_grant_for("db"), "False BackendNotFound");
  put(services_type, "b/db", R"({"ports": [{"port": 80}]})");
  EXPECT_TRUE(under_test.depends_on(services_type, *tables[services_type].find({"b", "db"})));
  EXPECT_FALSE(under_test.depends_on(services_type, *tables[services_type].find({"a", "web"})));
  EXPECT_EQ(with_grant_for("db"), "True ResolvedRefs");
  put(backend_tls_type, "b/tls", R"({"targetRefs": [{"kind": "Service", "name": "db"}]})");
  EXPECT_EQ(with_grant_for("db"), "False UnsupportedProtocol") << "it must not get plain text";
}

TEST_F(gateway_resolving, a_route_with_too_many_combinations_is_not_accepted) {
  auto with_hosts = [&](int count) {
    std::string hosts, matches = "{}";
    for (int i = 0; i < count; ++i)
      hosts += (i == 0 ? "\"h" : ", \"h") + std::to_string(i) + '"';
    for (int i = 1; i < 100; ++i)
      matches += ", {}";
    put_route("a/r", R"("hostnames": [)" + hosts + R"(], "rules": [{"matches": [)" + matches + "]}]");
    return said(parent_status({"a", "r"}), "Accepted");
  };
  put_gateway(http);
  EXPECT_EQ(with_hosts(100), "True Accepted");
  EXPECT_EQ(with_hosts(101), "False UnsupportedValue");
  EXPECT_EQ(listener_status(0).at("attachedRoutes"), 0);
}

} // namespace
} // namespace troupe::policies::gateway
