#include "policies/proxy/hosts/dns_service.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "sample_cluster.hpp"

namespace troupe::policies::traffic {
namespace {

struct dns_service_test : sample_cluster {
  api::object_ptr service = api::object::make(dns_service("10.96.0.10"));
  api::object_table slices;

  void add_server(int machine, std::string_view components, const char* port = "6353") {
    report(add("h" + std::to_string(members.size() + 1), machine, components), {{"troupe.dev/dns-port", port}});
  }
  void publish() {
    slices.clear();
    for (auto& slice : dns_slices(hosts(), reports()))
      slices.put(api::object::make(std::move(slice)));
  }
  /// Returns where the proxy of a machine sends queries.
  std::string targets(int machine = 99, bool local_dns = false) {
    publish();
    const auto dns_address = services::parse_address("10.96.0.10").value_or(0);
    const auto own = services::parse_address("192.0.2." + std::to_string(machine)).value_or(0);
    const auto planned =
        services::routes_of(*service, slices.in_namespace("kube-system"), {"", dns_address, own, nullptr, local_dns});
    const auto found = planned.routes.find({services::protocol::udp, services::client::any, dns_address, 53});
    std::string out;
    if (found != planned.routes.end())
      for (const auto& each : found->second.endpoints)
        out += services::to_text(each.address) + ":" + std::to_string(each.port) + " ";
    return out;
  }
  std::string writes() { return summary(plan_dns_service(service, slices, hosts(), reports())); }
};

TEST_F(dns_service_test, endpoints_are_the_live_hosts_that_have_reported_a_port) {
  add_server(1, "worker");
  add_server(2, "dns", "40000");
  add("starting", 3, "dns");
  EXPECT_EQ(writes(), "create kube-dns-6353, create kube-dns-40000");
  EXPECT_EQ(targets(), "192.0.2.1:6353 192.0.2.2:40000 ");
  EXPECT_EQ(writes(), "");
  live.erase(2);
  EXPECT_EQ(writes(), "delete kube-dns-40000");
  live.clear();
  EXPECT_EQ(writes(), "") << "without any live host, all stay";
}

TEST_F(dns_service_test, a_proxy_prefers_its_own_process_and_then_its_machine) {
  add_server(1, "dns");
  add_server(2, "dns");
  EXPECT_EQ(targets(2), "192.0.2.2:6353 ");
  EXPECT_EQ(targets(2, true), "") << "dns_routes apply";
}

TEST_F(dns_service_test, a_draining_server_gets_queries_only_until_its_successor_is_ready) {
  add_server(1, "dns");
  members[0].place({});
  EXPECT_EQ(targets(), "192.0.2.1:6353 ");
  add_server(2, "dns");
  EXPECT_EQ(writes(), "update kube-dns-6353");
  EXPECT_EQ(targets(1), "192.0.2.2:6353 ");
}

TEST_F(dns_service_test, older_nodes_see_endpoints_only_if_another_node_depends_on_them) {
  add_server(1, "worker");
  add("old", 2, "worker").placed.reset();
  EXPECT_EQ(targets(), "");
  add("bare", 3, "kubelet,proxy");
  EXPECT_EQ(targets(), "192.0.2.1:6353 ");
}

TEST_F(dns_service_test, disabling_deletes_the_service_unless_it_is_the_users) {
  add_server(1, "control-plane,worker");
  publish();
  auto body = dns_service("10.96.0.10");
  api::set_at(body, {"spec", "selector", "k8s-app"}, "kube-dns");
  const auto builtin = std::exchange(service, api::object::make(body));
  EXPECT_EQ(writes(), "delete kube-dns-6353");
  disable(members[0], component::dns);
  EXPECT_EQ(writes(), "delete kube-dns-6353");
  body = dns_service("10.96.0.10");
  api::set_at(body, {"metadata", "managedFields"}, api::json::parse(R"([{"manager": "kubectl-create"}])"));
  service = api::object::make(body);
  EXPECT_EQ(writes(), "delete kube-dns-6353");
  service = builtin;
  EXPECT_EQ(writes(), "delete kube-dns-6353, delete kube-dns");
}

} // namespace
} // namespace troupe::policies::traffic
