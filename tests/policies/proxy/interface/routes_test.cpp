#include "tests/policies/proxy/services/objects.hpp"

namespace troupe::policies::services {
namespace {

/// One line a rule: "tcp 10.96.0.9:80 -> 10.1.0.1:8080 masquerade".
std::string text_of(const service_routes& all) {
  std::string out;
  for (auto& [f, r] : all.routes) {
    out += f.proto == protocol::tcp ? "tcp " : "udp ";
    out += (f.address == 0 ? "node" : to_text(f.address)) + ":" + std::to_string(f.port);
    if (f.from == client::inside) out += " inside";
    out +=
        " -> " + (r.endpoints.empty() ? (r.otherwise == when_empty::drop ? "drop" : "reject") : text_of(r.endpoints));
    if (r.sticky_seconds > 0) out += " sticky:" + std::to_string(r.sticky_seconds);
    if (r.masquerade) out += " masquerade";
    if (r.sources) {
      out += " from";
      for (auto [first, last] : *r.sources) out += " " + to_text(first) + "-" + to_text(last);
    }
    out += "\n";
  }
  return out;
}

const std::string two_nodes =
    R"([{"addresses":["10.1.0.1"],"nodeName":"n1"},{"addresses":["10.1.1.1"],"nodeName":"n2"}])";
const std::string far_away = R"([{"addresses":["10.1.1.1"],"nodeName":"n2"}])";

struct row {
  const char* name;
  std::string spec, status = "{}", endpoints = two_nodes;
  std::string expected;
};

TEST(routes_test, a_service_that_the_nodes_serve_goes_to_this_one_at_its_node_port) {
  auto service = object_of(R"({"metadata": {"labels": {"troupe.dev/served-by-nodes": "true"}},
    "spec": {"clusterIP": "10.96.0.9", "ports": [{"port": 80, "nodePort": 30080}]}})");
  EXPECT_EQ(text_of(routes_of(*service, {}, {"n1", 0, *parse_address("192.0.2.1")})),
            "tcp node:30080 -> 192.0.2.1:30080 masquerade\ntcp 10.96.0.9:80 -> 192.0.2.1:30080\n");
}

TEST(routes_test, a_node_without_an_address_serves_the_api_at_its_fallback_address) {
  auto service = object_of(R"({"metadata": {"namespace": "default", "name": "kubernetes"},
    "spec": {"clusterIP": "10.96.0.1", "ports": [{"port": 443}]}})");
  const routes_view view{.node = "n1", .fallback_address = parse_address("10.96.0.10"), .api_port = 6443};
  EXPECT_EQ(text_of(routes_of(*service, {}, view)), "tcp 10.96.0.1:443 -> 10.96.0.10:6443\n");
}

TEST(routes_test, each_kind_of_service_has_its_rules) {
  const row rows[] = {
      {.name = "a cluster IP goes to all endpoints",
       .spec = R"({"clusterIP":"10.96.0.9","ports":[{"port":80,"protocol":"TCP"}]})",
       .expected = "tcp 10.96.0.9:80 -> 10.1.0.1:8080 10.1.1.1:8080\n"},
      {.name = "without endpoints clients are refused",
       .spec = R"({"clusterIP":"10.96.0.9","ports":[{"port":80}]})",
       .endpoints = "[]",
       .expected = "tcp 10.96.0.9:80 -> reject\n"},
      {.name = "affinity binds a client to an endpoint",
       .spec = R"({"clusterIP":"10.96.0.9","sessionAffinity":"ClientIP","ports":[{"port":80}]})",
       .expected = "tcp 10.96.0.9:80 -> 10.1.0.1:8080 10.1.1.1:8080 sticky:10800\n"},
      {.name = "for as long as the service says",
       .spec = R"({"clusterIP":"10.96.0.9","sessionAffinity":"ClientIP",
                   "sessionAffinityConfig":{"clientIP":{"timeoutSeconds":60}},"ports":[{"port":80}]})",
       .expected = "tcp 10.96.0.9:80 -> 10.1.0.1:8080 10.1.1.1:8080 sticky:60\n"},
      {.name = "a node port hides its clients so that answers come back",
       .spec = R"({"type":"NodePort","clusterIP":"10.96.0.9","ports":[{"port":80,"nodePort":30080}]})",
       .expected = "tcp node:30080 -> 10.1.0.1:8080 10.1.1.1:8080 masquerade\n"
                   "tcp 10.96.0.9:80 -> 10.1.0.1:8080 10.1.1.1:8080\n"},
      {.name = "the internal policy Local stays on the node",
       .spec = R"({"clusterIP":"10.96.0.9","internalTrafficPolicy":"Local","ports":[{"port":80}]})",
       .expected = "tcp 10.96.0.9:80 -> 10.1.0.1:8080\n"},
      {.name = "and drops where only other nodes have endpoints",
       .spec = R"({"clusterIP":"10.96.0.9","internalTrafficPolicy":"Local","ports":[{"port":80}]})",
       .endpoints = far_away,
       .expected = "tcp 10.96.0.9:80 -> drop\n"},
      {.name = "the external policy Local keeps the client's address, and does not bind clients inside",
       .spec =
           R"({"type":"NodePort","clusterIP":"10.96.0.9","externalTrafficPolicy":"Local",
                    "ports":[{"port":80,"nodePort":30080}]})",
       .expected = "tcp node:30080 -> 10.1.0.1:8080\n"
                   "tcp 10.96.0.9:80 -> 10.1.0.1:8080 10.1.1.1:8080\n"
                   "tcp node:30080 inside -> 10.1.0.1:8080 10.1.1.1:8080 masquerade\n"},
      {.name = "external and balancer addresses are served, except those that a balancer serves itself",
       .spec = R"({"type":"LoadBalancer","clusterIP":"10.96.0.9","externalIPs":["192.0.2.7"],"ports":[{"port":80}]})",
       .status =
           R"({"loadBalancer":{"ingress":[{"ip":"192.0.2.8"},{"ip":"192.0.2.9","ipMode":"Proxy"},{"hostname":"x"}]}})",
       .expected = "tcp 10.96.0.9:80 -> 10.1.0.1:8080 10.1.1.1:8080\n"
                   "tcp 192.0.2.7:80 -> 10.1.0.1:8080 10.1.1.1:8080 masquerade\n"
                   "tcp 192.0.2.8:80 -> 10.1.0.1:8080 10.1.1.1:8080 masquerade\n"},
      {.name = "source ranges guard the balancer's address alone",
       .spec = R"({"type":"LoadBalancer","clusterIP":"10.96.0.9","externalIPs":["192.0.2.7"],"ports":[{"port":80}],
                   "loadBalancerSourceRanges":["10.5.1.0/24"," 10.5.0.0/16","fd00::/8"]})",
       .status = R"({"loadBalancer":{"ingress":[{"ip":"192.0.2.8"}]}})",
       .endpoints = far_away,
       .expected = "tcp 10.96.0.9:80 -> 10.1.1.1:8080\n"
                   "tcp 192.0.2.7:80 -> 10.1.1.1:8080 masquerade\n"
                   "tcp 192.0.2.8:80 -> 10.1.1.1:8080 masquerade from 10.5.0.0-10.5.255.255\n"},
      {.name = "a port that the balancer has not agreed to is not served at its address",
       .spec = R"({"type":"LoadBalancer","clusterIP":"10.96.0.9","ports":[{"port":80}]})",
       .status = R"({"loadBalancer":{"ingress":[{"ip":"192.0.2.8","ports":[{"port":81,"protocol":"TCP"}]}]}})",
       .endpoints = far_away,
       .expected = "tcp 10.96.0.9:80 -> 10.1.1.1:8080\n"},
      {.name = "a headless service has none", .spec = R"({"clusterIP":"None","ports":[{"port":80}]})", .expected = ""},
      {.name = "nor has an external name",
       .spec = R"({"type":"ExternalName","externalName":"example.org"})",
       .expected = ""},
      {.name = "a protocol that the kernel has not is left out",
       .spec = R"({"clusterIP":"10.96.0.9","ports":[{"port":80,"protocol":"SCTP"}]})",
       .expected = ""},
      {.name = "the cluster's DNS is not refused where it has no endpoints",
       .spec = R"({"clusterIP":"10.96.0.10","ports":[{"port":53}]})",
       .endpoints = "[]",
       .expected = ""},
      {.name = "but goes to endpoints where somebody runs one",
       .spec = R"({"clusterIP":"10.96.0.10","ports":[{"port":53}]})",
       .expected = "tcp 10.96.0.10:53 -> 10.1.0.1:8080 10.1.1.1:8080\n"},
  };
  for (auto& r : rows) {
    auto found =
        routes_of(*service_of(r.spec, r.status), {slice_of(r.endpoints)}, {"n1", *parse_address("10.96.0.10")});
    EXPECT_EQ(text_of(found), r.expected) << r.name;
  }
}

/// A JSON array of `count` copies of `item`, with the numbers from 1 in place of each '#'.
std::string numbered_list(std::size_t count, const std::string& item) {
  std::string out;
  for (std::size_t i = 1; i <= count; ++i) {
    out += i == 1 ? "[" : ",";
    for (char c : item)
      out += c == '#' ? std::to_string(i) : std::string(1, c);
  }
  return out + "]";
}

TEST(routes_test, a_stored_service_above_the_limit_keeps_only_its_cluster_ip) {
  auto found = routes_of(*service_of(R"({"clusterIP":"10.96.0.9","ports":)" + numbered_list(600, R"({"port":#})") +
                                     R"(,"externalIPs":)" + numbered_list(200, R"("192.0.2.#")") + "}"),
                         {}, {"n1"});
  EXPECT_EQ(found.routes.size(), 600u);
  EXPECT_TRUE(found.problems.contains("TooManyExternalIPs"));
}

TEST(routes_test, ports_times_endpoints_is_bounded_and_nodes_use_different_endpoints) {
  auto ports = numbered_list(1000, R"({"name":"p#","port":#})");
  auto service = service_of(R"({"clusterIP":"10.96.0.9","ports":)" + ports + "}");
  auto slice = slice_of(numbered_list(250, R"({"addresses":["10.1.0.#"]})"), ports);
  auto here = routes_of(*service, {slice}, {"n1"}), there = routes_of(*service, {slice}, {"n2"});
  ASSERT_EQ(here.routes.size(), 1000u);
  for (auto& [front, each] : here.routes)
    ASSERT_EQ(each.endpoints.size(), service_entries_max / 1000);
  EXPECT_NE(here.routes.begin()->second.endpoints, there.routes.begin()->second.endpoints);
}

TEST(routes_test, endpoints_of_the_node_may_reach_themselves) {
  auto found =
      routes_of(*service_of(R"({"clusterIP":"10.96.0.9","ports":[{"port":80}]})"), {slice_of(two_nodes)}, {"n1", 0});
  EXPECT_EQ(found.hairpins, std::set<ip_address>{*parse_address("10.1.0.1")});
}

TEST(routes_test, a_service_of_another_proxy_is_left_alone) {
  auto service = object_of(R"({"kind":"Service","apiVersion":"v1","metadata":{"name":"web","namespace":"shop",
    "labels":{"service.kubernetes.io/service-proxy-name":"x"}},
    "spec":{"clusterIP":"10.96.0.9","ports":[{"port":80}]}})");
  EXPECT_TRUE(routes_of(*service, {slice_of(two_nodes)}, {"n1", 0}).routes.empty());
}

TEST(routes_test, a_dual_stack_service_keeps_its_families_apart) {
  const auto service = service_of(R"({"type":"NodePort","clusterIP":"fd00::9","clusterIPs":["fd00::9","10.96.0.9"],
    "externalIPs":["2001:db8::7"],"ports":[{"port":80,"nodePort":30080}]})");
  auto ipv6 = slice_of(R"([{"addresses":["fd01::1"]}])")->body();
  ipv6["addressType"] = "IPv6";
  EXPECT_EQ(text_of(routes_of(*service, {slice_of(far_away), api::object::make(ipv6)}, {"n1"})),
            "tcp node:30080 -> 10.1.1.1:8080 masquerade\n"
            "tcp 10.96.0.9:80 -> 10.1.1.1:8080\n"
            "tcp :::30080 -> fd01::1:8080 masquerade\n"
            "tcp 2001:db8::7:80 -> fd01::1:8080 masquerade\n"
            "tcp fd00::9:80 -> fd01::1:8080\n");
}

} // namespace
} // namespace troupe::policies::services
