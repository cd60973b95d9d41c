#include "policies/controller_manager/certificates/signing_request.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct node_approval : testing::Test {
  const api::group_resource nodes{"", "nodes"}, service_cidrs{"networking.k8s.io", "servicecidrs"};
  world w;
  std::vector<cluster::node_record> members{{.id = 1, .name = "server", .control_plane = true, .address = "10.0.0.1"},
                                            {.id = 2, .name = "worker", .address = "10.0.0.2"},
                                            {.id = 3, .name = "former", .removed = true}};
  reserved_names reserved{"10.96.0.0/16", {"API.example.com", "*.lb.example.com", "10.0.0.99"}, "10.244.0.0/16"};

  void add_node(std::string_view name, std::string_view address) {
    w.put(nodes, document(fmt::format("{{'metadata':{{'name':'{}'}},'status':{{'addresses':[{{'address':'{}'}}]}}}}",
                                      name, address)));
  }
  /// Returns the subresource that is reviewed before an approval, "Denied", the reason of an event, or "".
  std::string decide(std::string_view user, const certificate_wish& wish, bool serving) {
    w.put(signing_requests_type,
          document(fmt::format("{{'metadata':{{'name':'r'}},'spec':{{'username':'{}','groups':['g'],'signerName':'{}',"
                               "'usages':['digital signature','{} auth']}}}}",
                               user, serving ? kubelet_serving_signer : kubelet_client_signer,
                               serving ? "server" : "client")));
    const certificate_maker maker{[&](auto&) { return error_or<certificate_wish>(wish); }, {}, {}};
    const auto p = plan_node_approval(
        {w.table(signing_requests_type), w.table(nodes), w.table(service_cidrs), members, reserved, maker}, {"", "r"},
        w.now);
    if (p.batches.empty()) return p.events.empty() ? "" : p.events[0].reason;
    const auto& decision = p.batches.back()[0];
    EXPECT_EQ(decision.subresource, "approval");
    std::string type(api::string_at(api::array_at(decision.body, {"status", "conditions"})->at(0), {"type"}));
    if (type != "Approved") return type;
    const auto& review = p.batches.front()[0];
    EXPECT_EQ(review.what, action::confirm_allowed);
    EXPECT_EQ(api::string_at(review.body, {"spec", "user"}), user);
    EXPECT_TRUE(api::array_at(review.body, {"spec", "groups"}));
    return std::string(api::string_at(review.body, {"spec", "resourceAttributes", "subresource"}));
  }
  std::string client(std::string_view user, const std::string& node) {
    return decide(user, {"system:node:" + node, {"system:nodes"}, {}}, false);
  }
  std::string server(const std::string& node, const std::string& dns_name, const std::string& address) {
    return decide("system:node:" + node, {"system:node:" + node, {"system:nodes"}, {dns_name}, {address}}, true);
  }
};

TEST_F(node_approval, client_certificates_depend_on_a_review) {
  EXPECT_EQ(client("system:bootstrap:abc123", "new"), "nodeclient");
  EXPECT_EQ(client("system:node:new", "new"), "selfnodeclient");
  EXPECT_EQ(client("system:node:other", "new"), "nodeclient");
  EXPECT_EQ(decide("system:bootstrap:abc123", {"system:node:new", {"system:nodes", "system:masters"}, {}}, false), "");
}

TEST_F(node_approval, the_name_of_a_troupe_node_or_api_server_is_denied) {
  for (const auto* name : {"server", "worker", "kubernetes.default.svc", "api.example.com", "a.lb.example.com"})
    EXPECT_EQ(client("system:bootstrap:abc123", name), "Denied") << name;
  EXPECT_EQ(client("system:node:worker", "worker"), "Denied") << "such a certificate would outlive the node's removal";
}

TEST_F(node_approval, the_name_of_a_removed_node_needs_a_new_bootstrap) {
  EXPECT_EQ(client("system:node:former", "former"), "");
  EXPECT_EQ(client("system:bootstrap:abc123", "former"), "nodeclient");
  add_node("former", "10.0.0.3");
  EXPECT_EQ(client("system:node:former", "former"), "selfnodeclient");
}

TEST_F(node_approval, a_serving_certificate_names_only_its_own_node) {
  EXPECT_EQ(server("a", "a", "10.0.0.5"), "") << "the Node does not exist yet";
  add_node("a", "10.0.0.5");
  add_node("worker", "10.0.0.2");
  EXPECT_EQ(server("a", "a", "10.0.0.5"), "selfnodeserver");
  EXPECT_EQ(decide("system:node:b", {"system:node:a", {"system:nodes"}, {"a"}}, true), "");
  EXPECT_EQ(server("worker", "worker", "10.0.0.2"), "");
  EXPECT_EQ(server("a", "b", "10.0.0.5"), "NotAutoApproved");
  EXPECT_EQ(server("a", "a", "10.0.0.6"), "NotAutoApproved");
  w.put(service_cidrs, document("{'metadata':{'name':'added'},'spec':{'cidrs':['10.200.0.0/24']}}"));
  for (const auto* address : {"10.200.0.10", "10.0.0.1", "10.0.0.2", "10.0.0.99", "10.96.0.1", "10.244.0.4",
                              "127.0.0.1", "::ffff:10.0.0.1"}) {
    add_node("a", address);
    EXPECT_EQ(server("a", "a", address), "NotAutoApproved") << address;
  }
}

} // namespace
} // namespace troupe::policies::controllers
