#include "policies/proxy/interface/peer.hpp"
#include "tests/policies/proxy/network_policy/objects.hpp"

namespace troupe::policies::network_policy {
namespace {

TEST(peer, has_nothing_but_labels_address_and_named_ports) {
  auto whole = api::object::parse(R"({"metadata": {"name": "a", "namespace": "n", "labels": {"app": "web"},
    "annotations": {"x": "private"}}, "spec": {"serviceAccountName": "private", "nodeName": "private",
    "containers": [{"image": "private", "env": [{"name": "private"}],
      "ports": [{"containerPort": 1}, {"name": "dns", "containerPort": 53, "protocol": "UDP"}]}],
    "initContainers": [{"ports": [{"name": "private", "containerPort": 2}]},
      {"restartPolicy": "Always", "ports": [{"name": "side", "containerPort": 3}]}]},
    "status": {"podIP": "10.0.0.1", "message": "private"}})");
  auto peer = api::object::make(peer_of(*whole).value_or(api::json::object()));
  EXPECT_EQ(peer->encoded()->find("private"), std::string::npos) << *peer->encoded();
  EXPECT_EQ(peer->labels(), whole->labels());
  EXPECT_EQ(addresses_of(*peer), std::vector<ip_address>{ip("10.0.0.1")});
  const port_numbers expected{{{"dns", protocol::udp}, {53}}, {{"side", protocol::tcp}, {3}}};
  EXPECT_EQ(named_ports_of(*peer), expected);
}

TEST(peer, a_pod_without_an_address_of_its_own_is_none) {
  for (auto* text : {R"({"status": {}})", R"({"status": {"podIP": "10.0.0.1", "phase": "Succeeded"}})",
                     R"({"spec": {"hostNetwork": true}, "status": {"podIP": "10.0.0.1"}})"})
    EXPECT_FALSE(peer_of(*api::object::parse(text))) << text;
}

} // namespace
} // namespace troupe::policies::network_policy
