#include "policies/kubelet/pod/host_resolver.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(host_resolver, pods_reach_the_stub_through_the_cluster_dns_unless_that_could_loop) {
  host_resolvers host{{{"127.0.0.53"}, {}, {}}, {{"192.0.2.53"}, {}, {}}, "10.96.0.10"};
  const auto server = [&](std::string_view spec, std::string_view metadata = "{}") {
    return fmt::format("{}", fmt::join(host_resolver_for(*make_pod(spec, metadata), host).servers, ","));
  };
  EXPECT_EQ(server("{}"), "10.96.0.10");
  EXPECT_EQ(server(R"({"hostNetwork":true})"), "127.0.0.53");
  EXPECT_EQ(server("{}", R"({"namespace":"kube-system"})"), "192.0.2.53");
  EXPECT_EQ(server(R"({"containers":[{"ports":[{"containerPort":53}]}]})"), "192.0.2.53");
  EXPECT_EQ(server(R"({"containers":[{"ports":[{"containerPort":5353,"hostPort":53}]}]})"), "192.0.2.53");
  host.cluster_dns = "";
  EXPECT_EQ(server("{}"), "192.0.2.53");
  host = {host.reachable, host.reachable, "10.96.0.10"};
  EXPECT_EQ(server("{}"), "192.0.2.53") << "the host has no stub";
}

} // namespace
} // namespace troupe::policies::node
