#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

using cluster::known_components;

/// Starts with host1, which has the control-plane role, and the worker host2.
struct placement_change_test : testing::Test {
  placement_change_test() {
    add_host("control-plane");
    add_host("worker");
  }

  void add_host(std::string_view components) {
    cluster::node_record node{.id = view.nodes.size() + 1, .name = fmt::format("host{}", view.nodes.size() + 1)};
    node.place(known_components(components));
    view.reports[node.id] = {1, node.components()};
    view.nodes.push_back(std::move(node));
  }
  void disable(std::size_t host, std::string_view components) {
    auto& node = view.nodes.at(host - 1);
    node.placed = cluster::placement{node.components(), known_components(components)};
  }
  void add_pod(std::string_view metadata, std::string_view phase = "Running") {
    const auto text =
        fmt::format(R"({{"metadata":{{"namespace":"a",{}}},"status":{{"phase":"{}"}}}})", metadata, phase);
    view.pods.push_back(api::object::make(api::json::parse(text).as_object()));
  }
  /// Returns the node's new components, or the error.
  [[nodiscard]] std::string plan(const std::string& node, std::string_view add, std::string_view remove) const {
    const auto planned = plan_change({node, known_components(add), known_components(remove)}, view);
    return planned ? short_text(planned->components()) : planned.error().message;
  }

  /// Returns the result of a join with a token for `allowed`. Without `components`, an older worker joins.
  [[nodiscard]] api::result<cluster::node_record> join(std::string_view allowed, std::string_view components) const {
    token_record token;
    token.allow(known_components(allowed));
    join_request request{.program = "0.1.0", .name = "new", .link_port = 1, .api_port = 2};
    if (!components.empty()) request.placed = cluster::placement{known_components(components), {component::dns}, 0};
    return admit(decode_join_request(encode(request)).value(), &token, {view.nodes, 0, "10.244.0.0/16", "0.1.0", 0},
                 nullptr);
  }

  placement_view view;
};

testing::AssertionResult mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos ? testing::AssertionSuccess() : testing::AssertionFailure() << text;
}

TEST_F(placement_change_test, the_only_copy_of_the_newest_keys_stays) {
  add_host("control-plane");
  const cluster::key_status newest{{7, "use-ca"}};
  view.nodes.front().keys = newest;
  EXPECT_NE(plan("host1", "", "apiserver").find("newest keys"), std::string::npos);
  EXPECT_TRUE(plan("host3", "", "apiserver").starts_with("store,"));
  view.nodes.back().keys = newest;
  EXPECT_TRUE(plan("host1", "", "apiserver").starts_with("store,"));
}

TEST_F(placement_change_test, an_unreachable_host_is_not_listed_as_a_leader) {
  view.reports.erase(2);
  const auto listing = describe_placement(view, {{"scheduler", "host2"}, {"controller-manager", "host1"}});
  EXPECT_EQ(api::json::serialize(listing.at("leaders")), R"({"controller-manager":"host1"})");
}

TEST_F(placement_change_test, a_change_raises_the_generation_and_updates_the_trust) {
  const auto changed = plan_change({"host2", {component::store}, {component::ingress}}, view).value();
  EXPECT_EQ(changed.placed, (cluster::placement{known_components("store,dns,kubelet,proxy"), {}, 2}));
  EXPECT_TRUE(changed.control_plane && changed.encryption);
  EXPECT_EQ(plan_change({"host2", {component::dns}, {component::store}}, view).value(), view.nodes[1]);
  EXPECT_EQ(plan_change({"host9", {component::dns}}, view).error().code, 404);
}

TEST_F(placement_change_test, a_needed_component_stays_unless_it_is_disabled) {
  EXPECT_TRUE(mentions(plan("host1", "", "scheduler"), "troupe component add scheduler --to HOST"));
  EXPECT_TRUE(mentions(plan("host2", "", "dns"), "the cluster needs dns"));
  EXPECT_EQ(plan("host2", "", "proxy,ingress"), "dns,kubelet");
  add_host("dns");
  EXPECT_EQ(plan("host2", "", "dns"), "kubelet,proxy,ingress");
  disable(3, "dns");
  EXPECT_TRUE(mentions(plan("host2", "", "dns"), "the cluster needs dns"));
  disable(1, "dns");
  EXPECT_EQ(plan("host2", "", "dns"), "kubelet,proxy,ingress");
  for (const auto* host : {"host1", "host2"})
    EXPECT_TRUE(mentions(plan(host, "dns", ""), "dns is disabled"));
}

TEST_F(placement_change_test, the_store_and_the_api_server_need_a_running_successor) {
  for (const auto* name : {"store", "apiserver"})
    EXPECT_TRUE(mentions(plan("host1", "", name), "the cluster needs"));
  add_host("store,apiserver");
  EXPECT_EQ(plan("host1", "", "store,apiserver"), "scheduler,controller-manager,cloud-controller,metrics");
  view.reports[3].running = {component::apiserver};
  EXPECT_TRUE(mentions(plan("host1", "", "store"), "no other reachable host"));
  view.reports.erase(3);
  EXPECT_TRUE(mentions(plan("host1", "", "apiserver"), "no other reachable host"));
}

TEST_F(placement_change_test, an_unreachable_host_can_lose_components_but_gets_none) {
  view.reports.erase(2);
  EXPECT_TRUE(mentions(plan("host2", "scheduler", ""), "host2 is unreachable"));
  EXPECT_EQ(plan("host2", "", "ingress"), "dns,kubelet,proxy");
}

TEST_F(placement_change_test, a_host_can_give_up_its_last_component) {
  EXPECT_EQ(plan("host2", "", "worker"), "<none>");
}

TEST_F(placement_change_test, a_kubelet_must_be_drained) {
  add_pod(R"("name":"daemon","ownerReferences":[{"kind":"DaemonSet","controller":true}])");
  add_pod(R"("name":"static","annotations":{"kubernetes.io/config.mirror":"x"})");
  add_pod(R"("name":"done")", "Succeeded");
  EXPECT_EQ(plan("host2", "", "kubelet"), "dns,proxy,ingress");
  add_pod(R"("name":"web","ownerReferences":[{"kind":"ReplicaSet","controller":true}])");
  EXPECT_TRUE(mentions(plan("host2", "", "kubelet"), "1 pod(s) such as a/web; run 'kubectl drain host2"));
}

TEST_F(placement_change_test, a_change_of_trust_does_not_change_what_is_disabled) {
  disable(2, "proxy");
  EXPECT_TRUE(mentions(plan("host2", "store", ""), "would disable proxy for the whole cluster"));
  add_host("store,apiserver");
  disable(1, "ingress");
  EXPECT_TRUE(mentions(plan("host1", "", "store,apiserver"), "only host1 disables ingress"));
}

TEST_F(placement_change_test, the_nodes_concerned_must_be_upgraded) {
  add_host("worker");
  view.nodes[2].placed.reset();
  EXPECT_EQ(plan("host2", "scheduler", ""), "worker,scheduler");
  EXPECT_TRUE(mentions(plan("host3", "scheduler", ""), "host3; upgrade"));
  EXPECT_TRUE(mentions(plan("host2", "store", ""), "host3; upgrade"));
  EXPECT_TRUE(join("control-plane", "scheduler"));
  EXPECT_FALSE(join("control-plane", "store"));
  view.nodes[0].placed.reset();
  EXPECT_TRUE(mentions(plan("host2", "scheduler", ""), "host1; upgrade"));
  EXPECT_FALSE(join("control-plane", "scheduler"));
  EXPECT_TRUE(join("worker", "worker"));
}

TEST_F(placement_change_test, a_host_with_the_only_copy_of_a_component_is_not_removed) {
  add_host("scheduler");
  EXPECT_TRUE(may_remove("host3", view.nodes));
  view.nodes[0].place(known_components("apiserver,controller-manager"));
  add_host("store");
  for (const auto* name : {"host1", "host3", "host4"})
    EXPECT_TRUE(mentions(may_remove(name, view.nodes).error().message, "the cluster needs")) << name;
  EXPECT_TRUE(may_remove("host2", view.nodes));
}

TEST_F(placement_change_test, a_token_allows_subsets_of_its_components) {
  const auto store = join("store,scheduler", "store").value();
  EXPECT_EQ(store.placed, (cluster::placement{{component::store}, {component::dns}, 1}));
  EXPECT_TRUE(store.control_plane && !store.worker && store.api_port == 0);
  EXPECT_TRUE(mentions(join("scheduler", "scheduler,apiserver").error().message, "join with --components scheduler"));
  EXPECT_EQ(join("scheduler", "").error().code, 403);
  EXPECT_FALSE(join("worker", "").value().placed);
  add_host("store");
  EXPECT_TRUE(mentions(join("worker", "").error().message, "does not support component placement"));
}

TEST_F(placement_change_test, older_releases_cannot_read_a_token_with_components) {
  token_record token{.id = "abc", .salt = "s", .hash = "h"};
  token.allow(known_components("worker,scheduler"));
  EXPECT_TRUE(mentions(encode(token), R"("version":2)"));
  EXPECT_EQ(decode_token_record(encode(token)).value(), token);
  token.allow(cluster::worker_components);
  EXPECT_TRUE(mentions(encode(token), R"("version":1)"));
  const token_wish request{.components = component_set{component::dns}};
  EXPECT_TRUE(mentions(encode(request), R"("roles":[])"));
  EXPECT_EQ(decode_token_wish(encode(request)).value().allowed(), component_set{component::dns});
}

TEST_F(placement_change_test, a_renewal_records_an_upgrade_but_grants_no_component) {
  auto node = view.nodes[1];
  node.placed.reset();
  renew_request request{.api_port = 6443, .placed = cluster::placement{cluster::placeable_components, {}, 0}};
  node = renewed_record(node, request).value();
  view.nodes[1].keys.emplace(); // The new release also supports key rotation.
  EXPECT_EQ(node, view.nodes[1]);
  EXPECT_EQ(renewed_record(node, request).value(), node);
  request.placed = cluster::placement{{}, {component::proxy}, 1};
  EXPECT_EQ(renewed_record(node, request)->placed,
            (cluster::placement{cluster::worker_components, {component::proxy}, 2}));
  request.placed = cluster::placement{{}, {}, 7}; // The cluster was restored from an older backup.
  EXPECT_EQ(renewed_record(node, request)->placed, (cluster::placement{cluster::worker_components, {}, 8}));
  EXPECT_FALSE(renewed_record(node, {})->placed);
  node.place({component::dns});
  EXPECT_EQ(renewed_record(node, {}).error().code, 400);
}

TEST_F(placement_change_test, requests_are_validated) {
  const placement_change change{"host2", {component::dns}, {component::proxy}};
  EXPECT_EQ(decode_placement_change(encode(change)).value(), change);
  for (const auto* text : {"", "[]", R"({"add":["dns"]})", R"({"node":"a"})", R"({"node":"a","add":["network"]})",
                           R"({"node":"a","add":["dns"],"remove":["worker"]})"})
    EXPECT_FALSE(decode_placement_change(text)) << text;
}

} // namespace
} // namespace troupe::policies::joining
