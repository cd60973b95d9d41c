#include "objects.hpp"
#include "policies/cloud_controller/balancer.hpp"

namespace troupe::policies::cloud {
namespace {

TEST(balancer_test, services_of_other_classes_are_not_ours) {
  auto wants = [](const std::string& spec) {
    return wants_balancer(*object_of(R"({"metadata":{},"spec":)" + spec + "}"), {.balancer_class = "ours"});
  };
  EXPECT_TRUE(wants(R"({"type":"LoadBalancer"})"));
  EXPECT_TRUE(wants(R"({"type":"LoadBalancer","loadBalancerClass":"ours"})"));
  EXPECT_FALSE(wants(R"({"type":"LoadBalancer","loadBalancerClass":"theirs"})"));
  EXPECT_FALSE(wants(R"({"type":"NodePort"})"));
}

TEST(balancer_test, finalizers_and_conditions_of_others_stay) {
  auto service = object_of(R"({"metadata":{"finalizers":["a/b","service.kubernetes.io/load-balancer-cleanup"]},
    "status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.1","ipMode":"VIP"}]},
      "conditions":[{"type":"Theirs"},{"type":"troupe.dev/AnnouncedByNodes","status":"True"}]}})");
  EXPECT_TRUE(needs_cleanup(*service));
  EXPECT_EQ(finalizer_patch(*service, false), document(R"({"metadata":{"resourceVersion":"7","finalizers":["a/b"]}})"));
  EXPECT_FALSE(status_patch(*service, document(R"({"ingress":[{"ip":"192.0.2.1"}],"announce":true})"), {}));
  EXPECT_EQ(status_patch(*service, {}, {}).value().at("status"),
            json::parse(R"({"conditions":[{"type":"Theirs"}],"loadBalancer":{"ingress":null}})"));
}

TEST(balancer_test, the_version_changes_with_spec_and_nodes_but_not_with_the_status) {
  auto version = [](const std::string& members, bool ready) {
    api::object_table nodes;
    nodes.put(node_of("{}", ready));
    return ensure_request(*object_of(R"({"metadata":{},)" + members + "}"), balancer_nodes(nodes)).at("version");
  };
  const auto first = version(R"("spec":{"a":1})", true);
  EXPECT_EQ(first, version(R"("spec":{"a":1},"status":{"b":1})", true));
  EXPECT_NE(first, version(R"("spec":{"a":2})", true));
  EXPECT_NE(first, version(R"("spec":{"a":1})", false));
}

TEST(balancer_test, nodes_can_be_kept_out) {
  EXPECT_FALSE(balancer_node(
      *object_of(R"({"metadata":{"labels":{"node.kubernetes.io/exclude-from-external-load-balancers":""}}})")));
}

} // namespace
} // namespace troupe::policies::cloud
