#include "policies/api/views/discovery_v1.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/offline/local_addresses.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "tests/policies/kubelet/offline/objects.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::offline {
namespace {

const api::group_resource slices_type{"discovery.k8s.io", "endpointslices"}, services_type{"", "services"};

/// After a reboot, the pod "started" has the address that "waiting" had.
struct offline_local_addresses : testing::Test {
  void restart(bool ready) {
    const auto status = fmt::format(R"({{"podIP":"10.0.0.2","conditions":[{{"type":"Ready","status":"{}"}}]}})",
                                    ready ? "True" : "False");
    state[checkpoints_type] = table({to_object("u-started", {{}, {}, api::json::parse(status).as_object()}),
                                     to_object("u-waiting", {{}, {}, local_status({}, false)})});
  }
  [[nodiscard]] std::string endpoints() const {
    const auto slice = with_local_addresses(state).at(slices_type).find({"a", "web-1"});
    std::string out;
    for (const auto each : discoveryv1::endpoint_slice(*slice).endpoints())
      out += fmt::format("{}={} ", *each.addresses().begin(), each.conditions().ready().value_or(true));
    return out;
  }

  api::object_table pods = table({object("a", "waiting", R"({"status":{"podIP":"10.0.0.2"}})"),
                                  object("a", "started", R"({"status":{"podIP":"10.0.0.3"}})")});
  tables state{{pods_type, pods},
               {network_policy::peers_type, pods},
               {services_type, table({object("a", "web")})},
               {slices_type, table({object("a", "web-1", R"({"addressType":"IPv4",
                   "metadata":{"labels":{"kubernetes.io/service-name":"web"}},"endpoints":[
                   {"addresses":["10.0.0.2"],"targetRef":{"uid":"u-waiting"}},
                   {"addresses":["10.0.0.3"],"targetRef":{"uid":"u-started"}},
                   {"addresses":["10.0.9.9"],"targetRef":{"uid":"u-remote"}}]})")})}};
};

TEST_F(offline_local_addresses, services_follow_the_pods_of_this_node) {
  EXPECT_EQ(endpoints(), "10.0.0.2=true 10.0.0.3=true 10.0.9.9=true ");
  restart(true);
  EXPECT_EQ(endpoints(), "10.0.0.2=true 10.0.9.9=true ");
  restart(false);
  EXPECT_EQ(endpoints(), "10.0.0.2=false 10.0.9.9=true ");
  state[services_type] = table({object("a", "web", R"({"spec":{"publishNotReadyAddresses":true}})")});
  EXPECT_EQ(endpoints(), "10.0.0.2=true 10.0.9.9=true ");
}

TEST_F(offline_local_addresses, network_policies_see_each_address_on_one_pod) {
  restart(true);
  const auto local = with_local_addresses(state);
  EXPECT_EQ(keys(local, network_policy::peers_type), "a/started ");
  for (const auto& type : {pods_type, network_policy::peers_type})
    EXPECT_EQ(corev1::pod(*local.at(type).find({"a", "started"})).status().pod_ip(), "10.0.0.2");
  const auto waiting = local.at(pods_type).find({"a", "waiting"});
  EXPECT_EQ(corev1::pod(*waiting).status().pod_ip(), "");
  EXPECT_LT(waiting->revision(), pods.find({"a", "waiting"})->revision());
}

} // namespace
} // namespace troupe::policies::offline
