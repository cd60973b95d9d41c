#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

constexpr std::string_view web_service =
    R"("spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]})";

TEST(traffic_rules, a_selector_without_pods_names_the_closest_pod) {
  fake_api api;
  api.add("Service", "web", web_service).ready_pod("a", "database").ready_pod("b", "webb");
  EXPECT_THAT(api.cause("svc/web"), testing::EndsWith("the labels app=web; the closest is pod/b with app=webb"));
}

TEST(traffic_rules, a_numeric_target_port_is_a_note_if_the_pods_declare_others) {
  for (const auto& [ports, cause] : {std::pair{"", "none"}, std::pair{R"({"containerPort": 8080})", "none"},
                                     std::pair{R"({"containerPort": 80})", "its pods declare only 80/TCP"},
                                     std::pair{R"({"containerPort": 8080, "protocol": "UDP"})", "only 8080/UDP"}}) {
    fake_api api;
    api.add("Service", "web", web_service)
        .ready_pod("a", "web", fmt::format(R"({{"containers": [{{"ports": [{}]}}]}})", ports));
    const auto reasons = why(api.evidence_of("svc/web"));
    EXPECT_EQ(root_cause(reasons), nullptr);
    EXPECT_THAT(reasons.empty() ? "none" : reasons.front().text, testing::EndsWith(cause));
  }
}

TEST(traffic_rules, the_listeners_of_a_pod_take_precedence_over_its_declared_ports) {
  constexpr std::string_view two_ports =
      R"("spec": {"selector": {"app": "web"}, "ports": [{"port": 8080}, {"port": 80}]})";
  for (const auto& [service, address, cause] : {std::tuple{web_service, "[::]:8080", "none"},
                                                std::tuple{web_service, "127.0.0.1:8080", "only on 127.0.0.1:8080"},
                                                std::tuple{web_service, "0.0.0.0:80", "it listens on 0.0.0.0:80"},
                                                std::tuple{two_ports, "0.0.0.0:80", "none"}}) {
    fake_api api;
    api.forbidden = {"nodes"};
    api.listeners["a"] = api::json::array(1, address);
    api.add("Service", "web", service)
        .ready_pod("a", "web", R"({"nodeName": "n", "containers": [{"ports": [{"containerPort": 9090}]}]})");
    EXPECT_THAT(api.cause("svc/web"), testing::EndsWith(cause));
  }
}

TEST(traffic_rules, a_route_leads_to_its_gateway_and_its_backends) {
  const auto route = [](std::string_view gateway, int port) {
    return fmt::format(
        R"("spec": {{"parentRefs": [{{"name": "{}"}}], "rules": [{{"backendRefs": [{{"name": "web", "port": {}}}]}}]}},
      "status": {{"parents": [{{}}]}})",
        gateway, port);
  };
  fake_api api;
  api.define("HTTPRoute", "httproutes", "gateway.networking.k8s.io")
      .define("Gateway", "gateways", "gateway.networking.k8s.io");
  api.add("Service", "web", web_service).ready_pod("a", "web").add("Gateway", "good");
  api.add("Gateway", "bad", R"("status": {"listeners": [{"name": "tls", "conditions": [
    {"type": "ResolvedRefs", "status": "False", "reason": "InvalidCertificateRef", "message": "no Secret"}]}]})");
  api.add("HTTPRoute", "ok", route("good", 80)).add("HTTPRoute", "port", route("good", 81));
  api.add("HTTPRoute", "parent", route("absent", 80)).add("HTTPRoute", "listener", route("bad", 80));
  EXPECT_EQ(api.cause("httproute/ok"), "none");
  EXPECT_EQ(api.cause("httproute/port"), "httproute/port ServicePortNotFound: service/web has no port 81; it has 80");
  EXPECT_EQ(api.cause("httproute/parent"), "httproute/parent NotFound: its parent, gateway/absent, does not exist");
  EXPECT_EQ(api.cause("httproute/listener"), "gateway/bad InvalidCertificateRef: listener tls: no Secret");
}

TEST(traffic_rules, the_ingress_proxies_of_other_nodes_need_an_ip_block) {
  for (const auto& [peer, code] :
       {std::pair{R"({"podSelector": {}})", "ProxyDenied"}, {R"({"ipBlock": {"cidr": "10.0.0.0/8"}})", "none"}}) {
    fake_api api;
    api.add("Service", "web", web_service).ready_pod("a", "web");
    api.add("Ingress", "shop", R"("spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}},
      "status": {"loadBalancer": {"ingress": [{"ip": "10.0.0.1"}, {"ip": "10.0.0.2"}]}})");
    api.add("NetworkPolicy", "own",
            fmt::format(R"("spec": {{"policyTypes": ["Ingress"], "ingress": [{{"from": [{}]}}]}})", peer));
    EXPECT_THAT(api.cause("ingress/shop"), testing::HasSubstr(code));
  }
}

TEST(traffic_rules, the_event_of_a_repaired_ingress_is_ignored) {
  fake_api api;
  api.add("Service", "web", web_service).ready_pod("a", "web");
  api.add("Ingress", "shop", R"("spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}},
    "status": {"loadBalancer": {"ingress": [{"ip": "10.0.0.1"}]}})");
  api.add("Event", "e", R"("type": "Warning", "reason": "ServiceNotFound", "involvedObject": {"uid": "shop"})");
  EXPECT_EQ(api.cause("ingress/shop"), "none");
}

} // namespace
} // namespace troupe::policies::inspection
