#include "policies/kubelet/pod/admission.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

std::string complaint(std::string_view name, std::string_view kernel = "6.1.0-13-amd64",
                      const std::vector<std::string>& allowed = {}, std::string_view more = "") {
  auto pod = make_pod(fmt::format(
      R"({{{}"containers":[{{"name":"app"}}],"securityContext":{{"sysctls":[{{"name":"{}","value":"1"}}]}}}})", more,
      name));
  const auto valid = check_allowed_sysctls(*pod, kernel, allowed);
  return valid ? std::string() : valid.error().message();
}

TEST(sysctl, safe_ones_are_for_everybody_where_the_kernel_has_them_for_each_pod) {
  for (auto name :
       {"kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range", "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem", "net/ipv4/tcp_syncookies"})
    EXPECT_EQ(complaint(name), "") << name;
  EXPECT_EQ(complaint("net.ipv4.tcp_rmem", "4.14.9"), "forbidden sysctl: \"net.ipv4.tcp_rmem\" not allowlisted");
  EXPECT_EQ(complaint("net.ipv4.tcp_rmem", "4.15"), "");
  EXPECT_EQ(complaint("net.ipv4.tcp_rmem", ""), "") << "a simulated node has any kernel";
  EXPECT_TRUE(check_allowed_sysctls(*make_pod(), "", {}));
}

TEST(sysctl, others_need_leave_and_those_of_the_whole_node_never_get_it) {
  EXPECT_EQ(complaint("kernel.msgmax"), "forbidden sysctl: \"kernel.msgmax\" not allowlisted");
  EXPECT_EQ(complaint("kernel.msgmax", "6.1", {"kernel.msg*"}), "");
  EXPECT_EQ(complaint("kernel/msgmax", "6.1", {"kernel.msgmax"}), "");
  EXPECT_NE(complaint("net.core.somaxconn", "6.1", {"kernel.msg*", "net.core.somaxconn2"}), "");
  for (auto name : {"vm.swappiness", "kernel.core_pattern", "fs.file-max"})
    EXPECT_NE(complaint(name, "6.1", {"vm.swappiness", "kernel.*", "*"}), "") << name;
}

TEST(sysctl, a_setting_of_a_namespace_that_the_pod_shares_with_the_node_is_refused) {
  EXPECT_EQ(complaint("net.ipv4.tcp_syncookies", "6.1", {}, R"("hostNetwork":true,)"),
            "forbidden sysctl: \"net.ipv4.tcp_syncookies\" not allowed with host net enabled");
  EXPECT_EQ(complaint("kernel.msgmax", "6.1", {"kernel.msg*"}, R"("hostIPC":true,)"),
            "forbidden sysctl: \"kernel.msgmax\" not allowed with host ipc enabled");
  EXPECT_EQ(complaint("net.ipv4.tcp_syncookies", "6.1", {}, R"("hostIPC":true,)"), "");
}

TEST(sysctl, names_with_slashes_are_those_of_sysctl_8) {
  EXPECT_EQ(sysctl_name("net/ipv4/conf/eth0.100/forwarding"), "net.ipv4.conf.eth0/100.forwarding");
  EXPECT_EQ(sysctl_name("net.ipv4.conf.eth0/100.forwarding"), "net.ipv4.conf.eth0/100.forwarding");
}

TEST(sysctl, patterns_are_checked_when_the_node_starts) {
  EXPECT_EQ(*sysctl_patterns("kernel.msg*,net.core.somaxconn"),
            (std::vector<std::string>{"kernel.msg*", "net.core.somaxconn"}));
  EXPECT_TRUE(sysctl_patterns("")->empty());
  EXPECT_EQ(sysctl_patterns("vm.*").error().message(), "the sysctls \"vm.*\" are not known to be namespaced");
  for (auto bad : {"*", "kernel.*", "net.*.x", "Net.core", "net..core", "a b"})
    EXPECT_FALSE(sysctl_patterns(bad)) << bad;
}

} // namespace
} // namespace troupe::policies::node
