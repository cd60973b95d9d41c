#include "sample_cluster.hpp"

namespace troupe::policies::traffic {
namespace {

struct host_table_test : sample_cluster {
  [[nodiscard]] std::string annotations_for(const std::string& node) const {
    const auto plan = plan_node_annotations(*nodes.find({"", node}), hosts(), reports());
    if (plan.idle()) return "unchanged";
    return api::json::serialize(*api::find(plan.batches[0][0].body, {"metadata", "annotations"}));
  }
};

TEST_F(host_table_test, a_default_cluster_needs_no_writes) {
  add("one", 1, "control-plane,worker");
  EXPECT_EQ(annotations_for("one"), "unchanged");
  EXPECT_TRUE(plan_host_leases(hosts(), reports()).idle());
}

TEST_F(host_table_test, a_node_serves_what_the_live_processes_of_its_machine_run) {
  const std::string no_services = R"({"troupe.dev/not-serving":"Services"})";
  add("node", 1, "kubelet");
  add("elsewhere", 2, "proxy,ingress");
  EXPECT_EQ(annotations_for("node"), no_services);
  const auto proxy = add("proxy", 1, "proxy").id;
  EXPECT_EQ(annotations_for("node"), R"({"troupe.dev/not-serving":"Gateways"})");
  add("ingress", 1, "ingress");
  EXPECT_EQ(annotations_for("node"), "unchanged");
  live.erase(proxy);
  EXPECT_EQ(annotations_for("node"), no_services);
  live.insert(proxy);
  report(members[0], {{"troupe.dev/not-serving", "Services"}});
  report(members[3], {{"troupe.dev/ingress-ports", "80"}});
  EXPECT_EQ(annotations_for("node"), R"({"troupe.dev/machine-ingress-ports":"80"})");
}

TEST_F(host_table_test, another_proxy_serves_services_but_no_gateways) {
  disable(add("one", 1, "control-plane,worker"), component::proxy);
  EXPECT_EQ(annotations_for("one"), R"({"troupe.dev/not-serving":"Gateways"})");
}

TEST_F(host_table_test, a_host_without_a_node_has_a_lease_until_its_server_has_drained) {
  add("scheduler", 1, "scheduler");
  auto& dns = add("dns", 1, "dns");
  EXPECT_EQ(summary(plan_host_leases(hosts(), reports())), "create dns");
  report(dns, {{"troupe.dev/dns-port", "6353"}});
  dns.place({});
  EXPECT_EQ(summary(plan_host_leases(hosts(), reports())), "");
  report(dns, {});
  EXPECT_EQ(summary(plan_host_leases(hosts(), reports())), "delete dns");
}

TEST_F(host_table_test, ingress_entries_name_only_live_hosts_that_are_assigned_and_listening) {
  for (int machine = 1; machine <= 3; ++machine)
    report(add("h" + std::to_string(machine), machine, machine == 3 ? "dns" : "ingress"),
           {{"troupe.dev/ingress-ports", "80"}});
  add("idle", 4, "ingress");
  live.erase(2);
  EXPECT_EQ(api::json::serialize(nodeless_ingress_entries(hosts(), reports())),
            R"([{"ip":"192.0.2.1","ports":[{"port":80,"protocol":"TCP"}]}])");
}

TEST_F(host_table_test, one_process_of_a_machine_writes_its_routes) {
  add("dns", 1, "dns");
  add("proxy", 1, "proxy");
  add("ingress", 1, "ingress");
  EXPECT_FALSE(writes_pod_routes(members, 1));
  EXPECT_TRUE(writes_pod_routes(members, 2));
  EXPECT_FALSE(writes_pod_routes(members, 3));
  members[1].removed = true;
  EXPECT_TRUE(writes_pod_routes(members, 3));
  add("node", 1, "kubelet");
  EXPECT_FALSE(writes_pod_routes(members, 3));
}

} // namespace
} // namespace troupe::policies::traffic
