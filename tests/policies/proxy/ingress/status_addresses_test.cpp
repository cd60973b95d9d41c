#include "objects.hpp"
#include "policies/proxy/ingress/status_addresses.hpp"

namespace troupe::policies::ingress {
namespace {

api::object_ptr proxy_node(const std::string& address, const std::string& ports, const std::string& ready = "True") {
  return named(address,
               R"("status": {"conditions": [{"type": "Ready", "status": ")" + ready +
                   R"("}], "addresses": [{"type": "InternalIP", "address": ")" + address + "\"}]}",
               R"("annotations": {"troupe.dev/ingress-ports": ")" + ports + "\"}");
}

std::string next_list(const std::string& of_class, const std::string& present, const std::string& manager = "") {
  auto nodes = table_of({proxy_node("10.0.0.1", ports_text(0, 443)), proxy_node("10.0.0.2", "80", "Unknown"),
                         proxy_node("10.0.0.3", ""), proxy_node("10.0.0.4", "99999"), proxy_node("nowhere", "80")});
  auto ingress = named("a/i",
                       R"("spec": {"ingressClassName": ")" + of_class +
                           R"("}, "status": {"loadBalancer": {"ingress": )" + present + "}}",
                       R"("managedFields": [{"manager": ")" + manager + R"(", "subresource": "status"}])");
  auto next = next_addresses(*ingress, both_classes(), nodes);
  return next ? api::json::serialize(*next) : "stays";
}

const std::string our_list = R"([{"ip":"10.0.0.1","ports":[{"port":443,"protocol":"TCP"}]}])";

TEST(status_addresses, are_those_of_ready_nodes_whose_proxy_runs) {
  EXPECT_EQ(next_list("troupe", "[]"), our_list);
  EXPECT_EQ(next_list("troupe", R"([{"ip": "10.0.0.2", "ports": [{"port": 80}]}])"), our_list);
  EXPECT_EQ(next_list("troupe", our_list), "stays");
}

TEST(status_addresses, stay_while_no_node_with_a_proxy_is_ready) {
  const auto ingress = named(
      "a/i", R"("spec": {"ingressClassName": "troupe"}, "status": {"loadBalancer": {"ingress": )" + our_list + "}}");
  const auto next_with = [&](const std::string& ports) {
    return next_addresses(*ingress, both_classes(), table_of({proxy_node("10.0.0.1", ports, "Unknown")}));
  };
  EXPECT_EQ(next_with("443"), std::nullopt);
  EXPECT_EQ(next_with(""), api::json::array());
}

TEST(status_addresses, what_others_have_written_stays) {
  EXPECT_EQ(next_list("troupe", R"([{"ip": "169.1.1.1"}])"), "stays");
  EXPECT_EQ(next_list("other", "[]"), "stays");
  EXPECT_EQ(next_list("other", R"([{"ip": "10.0.0.2", "ports": [{"port": 80}]}])"), "stays");
  EXPECT_EQ(next_list("other", our_list, "traefik"), "stays");
  EXPECT_EQ(next_list("other", our_list, "kube-controller-manager"), "[]") << "it has changed its class";
}

TEST(status_addresses, a_load_balancer_on_the_nodes_port_hides_ingresses) {
  auto service = named("a/s", R"("spec": {"type": "LoadBalancer", "ports": [{"port": 443}]},
    "status": {"loadBalancer": {"ingress": [{"ip": "10.0.0.1"}]}})");
  EXPECT_EQ(port_taken_by(*service, *proxy_node("10.0.0.1", ""), {80, 443}), 443);
  EXPECT_EQ(port_taken_by(*service, *proxy_node("10.0.0.2", ""), {80, 443}), 0);
}

} // namespace
} // namespace troupe::policies::ingress
