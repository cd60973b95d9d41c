#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

TEST(kernel_test, proc_stays_masked) {
  const std::string unmasked = R"({"procMount":"Unmasked"})", own_users = R"("hostUsers":false)";
  expect_all(proc_mount, {{containers({"{}", R"({"procMount":"Default"})"}), ""},
                          {containers({unmasked}, own_users),
                           "procMount: container \"a\" must not set securityContext.procMount to \"Unmasked\""}});
  EXPECT_EQ(said(proc_mount_35, containers({unmasked}, own_users)), "");
  EXPECT_NE(said(proc_mount_35, containers({unmasked})), "");
}

std::string with_sysctls(std::initializer_list<std::string> set) {
  std::string out;
  for (auto& name : set)
    out += (out.empty() ? "" : ",") + std::string("{\"name\":\"") + name + "\",\"value\":\"1\"}";
  return R"({"securityContext":{"sysctls":[)" + out + "]}}";
}

TEST(kernel_test, sysctls_become_safe_with_time) {
  EXPECT_EQ(said(sysctls, with_sysctls({"kernel.shm_rmid_forced", "net.ipv4.tcp_syncookies"})), "");
  EXPECT_EQ(said(sysctls, with_sysctls({"kernel.msgmax", "net.ipv4.tcp_syncookies", "kernel.sem"})),
            "forbidden sysctls: kernel.msgmax, kernel.sem");
  struct {
    std::string name;
    verdict (*before)(const subject&);
    verdict (*since)(const subject&);
  } table[] = {{"net.ipv4.ip_local_reserved_ports", sysctls, sysctls_27},
               {"net.ipv4.tcp_keepalive_time", sysctls_27, sysctls_29},
               {"net.ipv4.tcp_wmem", sysctls_29, sysctls_32}};
  for (auto& line : table) {
    EXPECT_EQ(said(line.before, with_sysctls({line.name})), "forbidden sysctls: " + line.name);
    EXPECT_EQ(said(line.since, with_sysctls({line.name})), "");
  }
}

} // namespace
} // namespace troupe::policies::pod_security
