#include "policies/proxy/hosts/ingress_access.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::traffic {
namespace {

struct ingress_access_test : testing::Test {
  controllers::world cluster;
  api::group_resource namespaces{"", "namespaces"};
  host_table hosts;

  ingress_access_test() {
    hosts.by_address.emplace("192.0.2.1", host{"a", "192.0.2.1", {component::ingress, component::kubelet}, {}});
    hosts.by_address.emplace("192.0.2.2", host{"b", "192.0.2.2", {component::kubelet}, {}});
    cluster.put(nodes_type,
                controllers::document("{'metadata':{'name':'a'},'spec':{'podCIDRs':['10.244.1.0/24']},"
                                      "'status':{'addresses':[{'type':'InternalIP','address':'192.0.2.1'}]}}"));
    cluster.put(ingress::classes_type, ingress::own_class(true));
    cluster.put(ingress::ingresses_type, controllers::document("{'metadata':{'name':'i','namespace':'n'},'spec':{}}"));
  }

  /// Returns the ports and CIDRs of the companion.
  std::string reconcile() {
    const auto next = [&](const api::object_key& key) {
      return plan_ingress_access({cluster.table(network_policies_type), cluster.table(namespaces),
                                  cluster.table(ingress::ingresses_type), cluster.table(ingress::classes_type),
                                  cluster.table(nodes_type), hosts},
                                 key);
    };
    for (const auto& key : cluster.keys(network_policies_type))
      cluster.run(next(key));
    std::string out;
    for (const auto& policy : cluster.table(network_policies_type)) {
      EXPECT_TRUE(next(policy->key()).idle());
      if (!ingress_companion.source_of(*policy)) continue;
      const auto rule = networkingv1::network_policy(*policy).spec().ingress()[0];
      for (const auto port : rule.ports())
        out += api::json::serialize(port.document().at("port")) + " ";
      for (const auto peer : rule.from())
        out += std::string(peer.ip_block().cidr()) + " ";
    }
    return out;
  }

  std::string admitted_by(const std::string& peer, const std::string& ports = "") {
    cluster.put(network_policies_type,
                controllers::document("{'metadata':{'name':'p','namespace':'n','uid':'u'},'spec':{'podSelector':{},"
                                      "'ingress':[{'from':[{" +
                                      peer + "}],'ports':[" + ports + "]}]}}"));
    return reconcile();
  }

  static std::string in_namespace(const std::string& name) {
    return "'namespaceSelector':{'matchLabels':{'kubernetes.io/metadata.name':'" + name + "'}}";
  }
  static std::string of_chart(const std::string& name) {
    return ",'podSelector':{'matchLabels':{'app.kubernetes.io/name':'" + name + "'}}";
  }

  std::string proxies = "10.244.1.1/32 192.0.2.1/32 ";
};

TEST_F(ingress_access_test, admits_the_proxy_where_a_policy_admits_the_controller_that_it_replaces) {
  EXPECT_EQ(admitted_by(in_namespace("ingress-nginx")), proxies);
  EXPECT_EQ(admitted_by("'namespaceSelector':{}" + of_chart("ingress-nginx"), "{'port':80},{'port':'web'}"),
            "\"web\" 80 " + proxies);
  EXPECT_EQ(admitted_by(in_namespace("ingress-nginx"), "{'port':53,'protocol':'UDP'}"), "");
  EXPECT_EQ(admitted_by(in_namespace("other")), "");
  EXPECT_EQ(admitted_by("'podSelector':{}"), "");
  EXPECT_EQ(admitted_by(in_namespace("kube-system") + of_chart("traefik")), "");
  cluster.put(ingress::classes_type,
              controllers::document("{'metadata':{'name':'traefik'},'spec':{'controller':'troupe.dev/ingress'}}"));
  EXPECT_EQ(reconcile(), proxies);
}

TEST_F(ingress_access_test, the_real_controller_takes_its_identity_back) {
  EXPECT_EQ(admitted_by(in_namespace("ingress-nginx")), proxies);
  cluster.put(ingress::classes_type,
              controllers::document("{'metadata':{'name':'nginx'},'spec':{'controller':'k8s.io/ingress-nginx'}}"));
  EXPECT_EQ(reconcile(), "");
}

TEST_F(ingress_access_test, only_the_own_label_needs_no_ingress) {
  cluster.remove(ingress::ingresses_type, {"n", "i"});
  EXPECT_EQ(admitted_by("'namespaceSelector':{}"), "");
  EXPECT_EQ(
      admitted_by(in_namespace("kube-system") + ",'podSelector':{'matchLabels':{'troupe.dev/component':'ingress'}}"),
      proxies);
}

TEST_F(ingress_access_test, never_admits_an_address_that_a_pod_or_any_client_could_have) {
  hosts.disabled = {component::network};
  EXPECT_EQ(admitted_by(in_namespace("ingress-nginx")), "192.0.2.1/32 ");
  hosts.by_address.clear();
  EXPECT_EQ(reconcile(), "");
  EXPECT_EQ(cluster.table(network_policies_type).size(), 1U);
}

} // namespace
} // namespace troupe::policies::traffic
