#include "policies/proxy/hosts/dns_access.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::traffic {
namespace {

struct dns_access_test : testing::Test {
  controllers::world cluster;
  api::group_resource namespaces{"", "namespaces"};
  api::object_table no_slices;
  std::string address = "10.96.0.10";

  dns_access_test() {
    cluster.put(namespaces, controllers::document("{'metadata':{'name':'kube-system','labels':{'role':'system'}}}"));
  }
  controllers::plan next(const api::object_key& key) {
    return plan_dns_access({cluster.table(network_policies_type), cluster.table(namespaces), no_slices, address}, key);
  }
  /// Returns the protocols that the companions allow.
  std::string reconcile() {
    for (const auto& key : cluster.keys(network_policies_type))
      cluster.run(next(key));
    std::string out;
    for (const auto& policy : cluster.table(network_policies_type)) {
      EXPECT_TRUE(next(policy->key()).idle());
      if (!dns_companion.source_of(*policy)) continue;
      const auto& spec = policy->body().at("spec");
      EXPECT_EQ(spec.at_pointer("/podSelector/matchLabels/app"), "web");
      EXPECT_EQ(spec.at_pointer("/egress/0/to/0/ipBlock/cidr"), "10.96.0.10/32");
      for (const auto& port : spec.at_pointer("/egress/0/ports").as_array())
        out += api::string_at(port, {"protocol"});
    }
    return out;
  }
  std::string allowed_by(const std::string& rule) {
    cluster.put(network_policies_type,
                controllers::document("{'metadata':{'name':'p','namespace':'n','uid':'u'},'spec':{'podSelector':"
                                      "{'matchLabels':{'app':'web'}},'policyTypes':['Egress'],'egress':[" +
                                      rule + "]}}"));
    return reconcile();
  }
};

TEST_F(dns_access_test, allows_only_what_the_policy_would_allow_for_dns_pods) {
  const std::string pods = "'podSelector':{'matchLabels':{'k8s-app':'kube-dns'}}";
  EXPECT_EQ(allowed_by("{'to':[{'namespaceSelector':{'matchLabels':{'role':'system'}}," + pods + "}]}"), "UDPTCP");
  EXPECT_EQ(allowed_by("{'ports':[{'port':53,'protocol':'UDP'}]}"), "UDP");
  EXPECT_EQ(allowed_by("{'to':[{'namespaceSelector':{}}],'ports':[{'port':'dns-tcp'}]}"), "TCP");
  EXPECT_EQ(allowed_by("{'to':[{'ipBlock':{'cidr':'0.0.0.0/0'}}],'ports':[{'port':1,'endPort':99}]}"), "TCP");
  EXPECT_EQ(allowed_by("{'to':[{'ipBlock':{'cidr':'0.0.0.0/0','except':['10.0.0.0/8']}}]}"), "");
  EXPECT_EQ(allowed_by("{'to':[{" + pods + "}]}"), "") << "these pods are in the policy's namespace";
  EXPECT_EQ(allowed_by("{'to':[{'namespaceSelector':{'matchLabels':{'role':'other'}}}]}"), "");
  EXPECT_EQ(allowed_by("{'ports':[{'port':443}]}"), "");
  EXPECT_EQ(allowed_by(""), "");
  EXPECT_EQ(allowed_by("{}"), "") << "it already allows everything";
}

TEST_F(dns_access_test, deletes_a_companion_without_a_source_or_a_need) {
  EXPECT_EQ(allowed_by("{'ports':[{'port':53}]}"), "TCP");
  cluster.remove(network_policies_type, {"n", "p"});
  EXPECT_EQ(reconcile(), "");
  EXPECT_EQ(allowed_by("{'ports':[{'port':53}]}"), "TCP");
  address.clear();
  EXPECT_EQ(reconcile(), "");
}

} // namespace
} // namespace troupe::policies::traffic
