#include "policies/kubelet/pod/admission.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

std::string text(const std::optional<refusal>& r) { return r ? r->reason + ": " + r->message : ""; }

constexpr std::string_view armored =
    R"({"containers":[{"name":"app","securityContext":{"appArmorProfile":{"type":"RuntimeDefault"}}}]})";

TEST(admission, what_the_node_cannot_give_is_refused_in_the_words_of_the_kubelet) {
  node_abilities plain{"6.1", {}, false, false};
  EXPECT_EQ(text(refuse(*make_pod(), plain)), "");
  EXPECT_EQ(text(refuse(*make_pod(armored), plain)),
            "AppArmor: Cannot enforce AppArmor: AppArmor is not enabled on the host");
  EXPECT_EQ(text(refuse(*make_pod(armored), {})), "");
  EXPECT_EQ(text(refuse(*make_pod(R"({"containers":[{"name":"app"}],
                                      "securityContext":{"sysctls":[{"name":"kernel.panic","value":"1"}]}})"),
                        plain)),
            "SysctlForbidden: forbidden sysctl: \"kernel.panic\" not allowlisted");
  EXPECT_EQ(text(refuse(*make_pod(R"({"os":{"name":"linux"},"containers":[{"name":"app"}]})"), plain)), "");
  EXPECT_EQ(text(refuse(*make_pod(R"({"os":{"name":"windows"},"containers":[{"name":"app"}]})"), plain)),
            "PodOSNotSupported: Failed to admit pod as the OS field doesn't match node OS");
}

TEST(admission, users_of_its_own_are_a_matter_of_the_sandbox) {
  auto own = make_pod(R"({"hostUsers":false,"containers":[{"name":"app"}]})");
  node_abilities without{"", {}, true, false};
  EXPECT_EQ(text(refuse(*own, without)), "");
  EXPECT_EQ(check_sandbox_support(*own, without).error().message(),
            "can't set `spec.hostUsers: false`, runtime does not support user namespaces");
  EXPECT_TRUE(check_sandbox_support(*own, {}));
  EXPECT_TRUE(check_sandbox_support(*make_pod(), without));
}

TEST(admission, the_profile_of_a_container_goes_before_that_of_its_pod) {
  auto profile = [](std::string_view container, std::string_view pod = "{}", std::string_view annotations = "{}") {
    auto p = make_pod(
        fmt::format(R"({{"securityContext":{},"containers":[{{"name":"app","securityContext":{}}}]}})", pod, container),
        fmt::format(R"({{"annotations":{}}})", annotations));
    return app_armor_profile(*p, containers_of(*p).front().spec);
  };
  constexpr auto of_pod = R"({"appArmorProfile":{"type":"Localhost","localhostProfile":"team"}})";
  constexpr auto noted = R"({"container.apparmor.security.beta.kubernetes.io/app":"localhost/old"})";
  EXPECT_EQ(profile("{}"), "");
  EXPECT_EQ(profile("{}", of_pod), "localhost/team");
  EXPECT_EQ(profile("{}", of_pod, noted), "localhost/old");
  EXPECT_EQ(profile(R"({"appArmorProfile":{"type":"Unconfined"}})", of_pod, noted), "unconfined");
  EXPECT_EQ(profile(R"({"appArmorProfile":{"type":"RuntimeDefault"}})"), "runtime/default");
}

TEST(admission, host_ports_cannot_take_the_ports_of_the_node) {
  node_abilities node;
  node.own_tcp_ports = {0, 6443};
  node.own_udp_ports = {8472};
  const auto error = [&](const std::string& ports, std::string_view list = "containers") {
    const auto valid =
        check_sandbox_support(*make_pod(fmt::format(R"({{"{}":[{{"name":"app","ports":[{}]}}]}})", list, ports)), node);
    return valid ? std::string() : valid.error().message();
  };
  EXPECT_EQ(error(R"({"hostPort":6443})"), "hostPort 6443/TCP is in use by the cluster itself; choose another port");
  EXPECT_NE(error(R"({"hostPort":6443,"hostIP":"127.0.0.1"})", "initContainers"), "");
  EXPECT_EQ(error(R"({"hostPort":22})"), "hostPort 22/TCP is reserved for SSH; choose another port");
  EXPECT_NE(error(R"({"hostPort":10256})"), "");
  EXPECT_NE(error(R"({"hostPort":8472,"protocol":"UDP"})"), "");
  EXPECT_EQ(error(R"({"hostPort":6443,"protocol":"UDP"},{"hostPort":8472},{"containerPort":6443})"), "");
  std::string many = R"({"hostPort":1})";
  for (int port = 102; port <= 1100; ++port)
    many += fmt::format(R"(,{{"hostPort":{}}})", port);
  EXPECT_EQ(error(many), "");
  EXPECT_EQ(error(many + R"(,{"hostPort":1101})"),
            "the pod has 1001 host ports, and the limit is 1000; use hostNetwork instead");
}

TEST(admission, the_os_label_and_the_groups_policy_must_suit_the_node) {
  EXPECT_EQ(refuse(*make_pod("{}", R"({"labels":{"kubernetes.io/os":"windows"}})"), {}).value_or(refusal{}).reason,
            "PodOSSelectorNodeLabelDoesNotMatch");
  const auto strict = make_pod(R"({"securityContext":{"supplementalGroupsPolicy":"Strict"}})");
  node_abilities abilities;
  EXPECT_FALSE(refuse(*strict, abilities));
  abilities.groups_policy = false;
  EXPECT_EQ(refuse(*strict, abilities).value_or(refusal{}).reason, "SupplementalGroupsPolicyNotSupported");
}

} // namespace
} // namespace troupe::policies::node
