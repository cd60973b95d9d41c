#include "actors/cluster/interface/placement.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include "tests/actors/cluster/join/fixture.hpp"

namespace troupe::actors::join {
namespace {

using policies::cluster::known_components;

struct components_test : join_fixture {
  components_test() {
    start();
    node_record first{1, "host1", true, true, "10.0.0.1", 6440, 6443, "10.244.0.0/24", "0.1.0", 0, false};
    first.place(first.components());
    put_record(first);
  }

  /// Joins host2 and offers its placement actor, which reports generation 1.
  joining::join_reply join_with(const std::string& components) {
    auto r = request(token({.components = known_components(components)}), "host2", key);
    r.placed = policies::cluster::placement{known_components(components)};
    auto reply = joined(r);
    auto placement = own(sys.spawn([components](caf::event_based_actor*) -> caf::behavior {
      return {[components](status_atom) { return caf::make_message(std::uint64_t{1}, components); }};
    }));
    actors::notify(dir, offer_atom::value, roles::placement_of(reply.node.id).name(),
                   caf::actor_cast<caf::strong_actor_ptr>(placement));
    return reply;
  }
  answer change(std::string_view add, std::string_view remove) {
    return as_master(
        "POST", "components",
        joining::encode(joining::placement_change{"host2", known_components(add), known_components(remove)}));
  }
  joining::renew_reply renew_with_keys(const node_record& node) {
    const joining::renew_request r{.program = "0.1.0",
                                   .signing_request = certificates::make_signing_request(key, "x").value(),
                                   .placed = node.placed,
                                   .wants_keys = true};
    return joining::decode_renew_reply(as_node(node, "POST", "renew", joining::encode(r)).body).value();
  }
};

TEST_F(components_test, only_authorized_users_see_and_change_the_placement) {
  const auto node = join_with("scheduler").node;
  EXPECT_EQ(as_nobody("GET", "components").code, 403);
  EXPECT_EQ(as_node(node, "POST", "components", R"({"node":"host2","add":["apiserver"]})").code, 403);
}

TEST_F(components_test, the_list_has_the_assignment_and_the_report_of_each_host) {
  join_with("scheduler");
  EXPECT_EQ(change("dns", "").body, R"({"node":"host2","components":["scheduler","dns"],"generation":2})");
  self->send(caf::actor_cast<caf::actor>(it), call_atom::value, share(question{"GET", "components", {}, {}, {}, {}}));
  run();
  pass(std::chrono::seconds(2)); // host1 has no placement actor.
  api::json::value listing;
  self->receive([&](shared<answer>& a) { listing = api::json::parse(a->body); },
                caf::after(std::chrono::milliseconds(0)) >> [] {});
  const auto& items = listing.as_object().at("items").as_array();
  EXPECT_FALSE(api::bool_at(items.at(0), {"reachable"}));
  EXPECT_EQ(api::int_at(items.at(1), {"generation"}), 2);
  EXPECT_EQ(api::int_at(items.at(1), {"appliedGeneration"}), 1);
  EXPECT_EQ(joining::components_at(items.at(1).as_object(), "running"), known_components("scheduler"));
}

TEST_F(components_test, only_an_api_server_host_gets_the_keys) {
  const auto reply = join_with("store");
  EXPECT_EQ(reply.authority_key + reply.service_account_key, "");
  const auto before = renew_with_keys(reply.node);
  EXPECT_EQ(before.authority_key + before.service_account_key, "");
  ASSERT_EQ(change("apiserver", "").code, 200);
  const auto after = renew_with_keys(reply.node);
  EXPECT_EQ(after.authority_key, ca.key.private_pem());
  EXPECT_EQ(after.service_account_key, "SA KEY");
}

TEST_F(components_test, a_host_stays_a_member_when_its_kubelet_and_node_are_removed) {
  join_with("worker");
  ASSERT_EQ(change("", "kubelet").code, 200);
  ASSERT_EQ(log.calls.size(), 3U);
  EXPECT_EQ(log.calls[0].query.at("fieldSelector"), "spec.nodeName=host2");
  EXPECT_EQ(log.calls[2].resource + "/" + log.calls[2].name, "nodes/host2");
  const auto object = api::object::make(api::json::parse(R"({"metadata":{"name":"host2"}})").as_object());
  actors::notify(it, changed_atom::value, share(informer::update{{"", "nodes"}, false, 6, {{object, {}}}}));
  run();
  EXPECT_NE(as_master("GET", "nodes").body.find(R"("components":["dns","proxy","ingress"])"), std::string::npos);
}

TEST_F(components_test, only_the_certificates_of_kubelets_and_control_plane_roles_act_as_nodes) {
  net::tls::identity certificate;
  certificate.common_name = "system:node:host2";
  certificate.organizations = {"system:nodes"};
  EXPECT_EQ(removed->restricted_host(certificate), std::nullopt) << "a stock kubelet has no node ID";
  certificate.dns_names = {"2.node.troupe.internal"};
  EXPECT_EQ(removed->restricted_host(certificate), "host2") << "the records are not loaded yet";
  for (const auto& [components, is_node] :
       {std::pair("kubelet", true), {"scheduler", false}, {"control-plane", true}, {"store,dns", false}}) {
    node_record node{.id = 2, .name = "host2"};
    node.place(known_components(components));
    actors::notify(it, nodes_atom::value, share(node_list{node}));
    run();
    EXPECT_EQ(!removed->restricted_host(certificate), is_node) << components;
  }
}

} // namespace
} // namespace troupe::actors::join
